import Chaos

/// The parts that the reports of `--calls` and `--capacity` share.
enum ReportHTML {
    /// Only `body` is HTML.
    static func page(title: String, command: String, body: String) -> String {
        """
        <!doctype html>
        <html lang="en"><head><meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>\(ChaosReport.escaped(title))</title>
        <style>\(RegionReport.style)</style></head>
        <body>
        \(body)
        <footer>Run it again: <code>\(ChaosReport.escaped(command))</code></footer>
        </body></html>

        """
    }

    /// The columns after the first `textColumns` are aligned as numbers.
    static func table(_ headings: [String], _ rows: [[String]], textColumns: Int) -> String {
        func row(_ cells: [String], tag: String) -> String {
            let cells = cells.enumerated().map {
                "<\(tag)\($0 < textColumns ? "" : " class=\"n\"")>\(ChaosReport.escaped($1))</\(tag)>"
            }
            return "<tr>\(cells.joined())</tr>\n"
        }
        return
            "<table>\(row(headings, tag: "th"))\(rows.map { row($0, tag: "td") }.joined())</table>"
    }
}
