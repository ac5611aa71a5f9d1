import Chaos

extension CapacityReport {
    var page: String {
        let badge = wrong > 0 ? "bad" : verifications_per_second == 0 ? "warn" : "good"
        return ReportHTML.page(
            title: "Verdict's capacity across regions: \(matrix)",
            command: command,
            body: """
                <header><h1>\(ChaosReport.escaped(matrix))</h1><span class="badge \(badge)">\(result)</span>
                <p>\(ChaosReport.escaped(explanation))</p></header>
                \(plot)
                <p class="legend"><i style="background:\(Self.green)"></i>sustained<i
                style="background:\(Self.red)"></i>not sustained. On the dashed line, every offered call completes.</p>
                \(ReportHTML.table(Self.headings, rows, textColumns: 1))
                <p class="legend">\(notes.map(ChaosReport.escaped).joined(separator: "<br>"))</p>
                \(faults.map { "<p class=\"no\">\(ChaosReport.escaped($0))</p>" }.joined())
                """
        )
    }

    private static let (green, red) = ("#17693a", "#b3261e")

    /// Completed against offered calls, with the same range on both axes.
    private var plot: String {
        let most = steps.map { max($0.offered_per_second, $0.completed_per_second) }.max() ?? 1
        let ticks = [1, 10, 100, 1000, 10_000].flatMap { [$0, 2 * $0, 5 * $0] }
        let tick = ticks.first { $0 * 8 >= most } ?? most
        let top = (most + tick - 1) / tick * tick
        func x(_ rate: Int) -> Int { 70 + 800 * rate / top }
        func y(_ rate: Int) -> Int { 380 - 360 * rate / top }
        let grid = stride(from: 0, through: top, by: tick).map {
            """
            <path d="M\(x(0)) \(y($0))H\(x(top))M\(x($0)) \(y(0))V\(y(top))" stroke="#d9e0e6"/>
            <text x="\(x(0) - 8)" y="\(y($0) + 4)" text-anchor="end">\($0)</text>
            <text x="\(x($0))" y="\(y(0) + 20)">\($0)</text>
            """
        }
        let points = steps.map { "\(x($0.offered_per_second)),\(y($0.completed_per_second))" }
        let dots = steps.map {
            """
            <circle cx="\(x($0.offered_per_second))" cy="\(y($0.completed_per_second))" r="5" \
            fill="\($0.sustained ? Self.green : Self.red)"><title>\(ChaosReport.escaped($0.progressText))</title></circle>
            """
        }
        return """
            <svg viewBox="0 0 900 430" style="max-width:900px" role="img" font-size="13" fill="#5b6b7b"
            text-anchor="middle" aria-label="Completed against offered calls per second">
            \(grid.joined())
            <text x="470" y="424">offered calls per second</text>
            <text transform="translate(16 200) rotate(-90)">completed calls per second</text>
            <path d="M\(x(0)) \(y(0))L\(x(top)) \(y(top))" stroke="#5b6b7b" stroke-dasharray="5 5"/>
            <polyline points="\(points.joined(separator: " "))" fill="none" stroke="#1c2733" stroke-width="1.5"/>
            \(dots.joined())
            </svg>
            """
    }
}
