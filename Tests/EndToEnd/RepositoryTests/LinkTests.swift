import Foundation
import Testing

@Suite("links lead to files and headings")
struct LinkTests {
    /// The documents by their path from the root.
    private let pages: [String: Markdown]

    init() throws {
        pages = Dictionary(
            uniqueKeysWithValues: try Repository.documents().map { ($0.path, Markdown($0.lines)) }
        )
    }

    /// Why a link on the page at `source` is broken, or nil if it is not.
    private func fault(of link: String, on source: String) -> String? {
        let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        var components = source.split(separator: "/")
        if !parts[0].isEmpty { components.removeLast() }
        for component in parts[0].split(separator: "/") where component != "." {
            if component != ".." {
                components.append(component)
            } else if components.popLast() == nil {
                return "it leaves the repository"
            }
        }
        let path = components.joined(separator: "/")
        guard Repository.exists(path) else { return "there is no \(path)" }
        guard parts.count == 2, pages[path]?.anchors.contains(String(parts[1])) != true else {
            return nil
        }
        return "\(path) has no such heading"
    }

    @Test("in the documents")
    func documents() {
        #expect(!pages.isEmpty)
        for (path, page) in pages {
            for (line, target) in page.links {
                if let fault = fault(of: target, on: path) {
                    Issue.record("\(path):\(line) links to \(target), but \(fault).")
                }
            }
        }
    }

    @Test("in messages, comments, scripts, alert rules and the API description")
    func otherFiles() throws {
        let files = try ["Sources", "cluster", "docs/openapi.yaml"]
            .flatMap { try Repository.files(under: $0) }
        for file in files where file.contains("docs/") {
            for (offset, line) in file.lines.enumerated() where line.contains(".md") {
                for link in line.matches(of: /docs\/[\w\/-]+\.md(?:#[\w-]+)?/).map(\.0) {
                    if let fault = fault(of: String(link), on: "README.md") {
                        Issue.record("\(file.path):\(offset + 1) names \(link), but \(fault).")
                    }
                }
            }
        }
    }

    @Test("a broken link is seen")
    func faults() {
        let source = "docs/reference/glossary.md"
        for link in ["#glossary", "../../README.md#verdict", "./errors.md", "../../cluster"] {
            #expect(fault(of: link, on: source) == nil)
        }
        for link in ["#Glossary", "#verdict", "../../README.md#glossary", "README.md", "../../.."] {
            #expect(fault(of: link, on: source) != nil, "\(link)")
        }
    }
}

@Suite("Markdown is read as GitHub reads it")
struct MarkdownTests {
    @Test("headings become anchors")
    func anchors() {
        let page = Markdown([
            "# Answer your backend's calls", "## Release 0.1.0", "### `hold_ms` & [Größe](a.md) ##",
            "## Setup", "## Setup", "## Setup 1", "#none", "  ```sh", "# a comment", "  ```",
        ])
        #expect(
            page.anchors == [
                "answer-your-backends-calls", "release-010", "hold_ms--größe", "setup", "setup-1",
                "setup-1-1",
            ]
        )
    }

    @Test("links are found outside code blocks")
    func links() {
        let page = Markdown([
            "call f(x)[1] (y)", "see [a](b.md), [c](d/e.md#f) and [g](https://h)", "```",
            "handlers[name](request)", "```",
        ])
        #expect(page.links.map(\.target) == ["b.md", "d/e.md#f"])
        #expect(page.links.map(\.line) == [2, 2])
    }
}
