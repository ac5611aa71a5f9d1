import FoundationEssentials
import API
import Testing
import Verification

@Suite("The API's documents")
struct DocumentationTests {
    private func document(_ name: String) throws -> String {
        var root = #filePath[...]
        for _ in 0..<5 { root = root[..<(try #require(root.lastIndex(of: "/")))] }
        return try String(contentsOfFile: "\(root)/docs/\(name)", encoding: .utf8)
    }

    /// The operations under `paths:`, as `METHOD /path`; indentation is the whole of its grammar.
    private func operations(_ yaml: String) -> Set<String> {
        let methods = ["get", "put", "post", "delete", "patch", "head", "options"]
        var found: Set<String> = []
        var isInPaths = false
        var path = ""
        for line in yaml.split(separator: "\n") {
            if !line.hasPrefix(" ") { isInPaths = line == "paths:" }
            guard isInPaths, line.hasSuffix(":") else { continue }
            if line.hasPrefix("  /") {
                path = String(line.dropFirst(2).dropLast())
            } else if line.hasPrefix("    "), methods.contains(String(line.dropFirst(4).dropLast()))
            {
                found.insert("\(line.dropFirst(4).dropLast().uppercased()) \(path)")
            }
        }
        return found
    }

    @Test("docs/openapi.yaml has every route of the router, and no other")
    func routes() throws {
        let served = RouteKind.allCases.flatMap { kind in
            kind.methods.map { "\($0) \(kind.template)" }
        }
        #expect(try operations(document("openapi.yaml")) == Set(served))
    }

    @Test("the schema's rules for each event are the server's", arguments: EventKind.allCases)
    func eventRules(event: EventKind) throws {
        let schemas = try document("openapi.yaml").matches(of: /\n    \w+Callback:((?:\n {6}.*)+)/)
        let variants = schemas.map(\.1).filter {
            $0.firstMatch(of: /event: .*enum: \[(.*)\]/)?.1.contains(event.name) == true
        }
        try #require(variants.count == 1)
        let required = variants[0].firstMatch(of: /required: \[event, (\w+)\]/).map { String($0.1) }
        let attempt = try #require(AttemptID("va_1"))
        let members = [("call", "c"), ("digits", "1"), ("status", "busy"), ("outcome", "verified")]
        for subset in 0..<1 << members.count {
            let given = members.indices.filter { subset >> $0 & 1 == 1 }.map { members[$0] }
            let isValid =
                (required == nil || given.contains { $0.0 == required })
                && given.allSatisfy { variants[0].contains("\n        \($0.0):") }
            let body = (given + [("event", event.name)]).map { #""\#($0)":"\#($1)""# }
            let request = Fixture.request(
                "{\(body.joined(separator: ","))}",
                [("Idempotency-Key", "k")]
            )
            let read = try? Fixture.reader().callback(attempt, request, origin: Fixture.origin)
                .callback
            #expect((read != nil) == isValid, "\(body)")
        }
    }

    @Test("docs/reference/http-api.md names every route", arguments: RouteKind.allCases)
    func prose(kind: RouteKind) throws {
        #expect(try document("reference/http-api.md").contains(kind.template))
    }

    @Test("both documents list every problem, and openapi.yaml no other")
    func problems() throws {
        let listed = try document("openapi.yaml").split(separator: "\n").compactMap { line in
            line.split(separator: " - \(Problem.typePrefix)").count == 2
                ? line.split(separator: ":").last.map(String.init) : nil
        }
        #expect(Set(listed) == Set(Problem.Kind.all.map(\.name)))
        let prose = try document("reference/errors.md")
        for kind in Problem.Kind.all {
            #expect(prose.contains("| `\(kind.name)` | \(kind.status) | \(kind.title) |"))
        }
    }
}
