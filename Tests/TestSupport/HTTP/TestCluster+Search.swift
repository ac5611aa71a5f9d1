import Digest
import HTTP
import Testing

/// Percent-encodes every byte.
func escaped(_ text: String) -> String { text.utf8.map { "%" + Hex.string([$0]) }.joined() }

struct SearchPage: Decodable {
    var attempts: [AttemptDocument]
    var next: String?
}

struct SubjectDocument: Decodable {
    var subject: String
    var failures: Int
    var locked: Bool
    var locked_until: String?
}

extension TestCluster {
    /// The IDs on all pages of a search; each page comes from another node.
    func find(_ filter: String, limit: Int = 2) throws -> [String] {
        var found: [String] = []
        var cursor = ""
        for number in 0..<200 {
            let target = "/v1/attempts?\(filter)&limit=\(limit)\(cursor)"
            let page: SearchPage = try decode(get(target, at: numbers[number % numbers.count]))
            found += page.attempts.map(\.attempt)
            guard let next = page.next else { break }
            #expect(page.attempts.count == limit)
            cursor = "&cursor=\(next)"
        }
        return found
    }

    func subject(_ name: String, at node: Int = 1) throws -> SubjectDocument {
        try decode(get("/v1/subjects/\(escaped(name))", at: node))
    }

    func start(subjects: String) throws {
        for node in numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst("journal: {", with: "subjects: { \(subjects) }, journal: {")
            }
            try start(node)
        }
        try awaitReady()
    }

}
