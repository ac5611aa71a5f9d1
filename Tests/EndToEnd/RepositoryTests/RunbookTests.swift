import Testing

@Suite("the alerts' runbooks")
struct RunbookTests {
    @Test("every alert links to a section of a troubleshooting page that names it")
    func links() throws {
        var sections: [String: String] = [:]
        for page in ["docs/operate/troubleshoot-calls.md", "docs/operate/troubleshoot-nodes.md"] {
            var url = page
            for line in try Repository.files(under: page)[0].lines {
                if line.hasPrefix("## ") {
                    url = page + "#" + Markdown.slug(line.dropFirst(3))
                }
                sections[url, default: ""] += line + "\n"
            }
        }
        let alerts = try Repository.files(under: "cluster/examples/prometheus/alerts.yml")[0].lines
            .joined(separator: "\n").split(separator: "- alert: ").dropFirst()
        #expect(!alerts.isEmpty)
        for alert in alerts {
            let name = alert.prefix { $0 != "\n" }
            let link = alert.firstMatch(of: /runbook_url: (\S+)/)
            let section = link.flatMap { sections[String($0.1)] }
            #expect(section?.contains("`\(name)`") == true, "\(name)")
        }
    }
}
