import CLI
import Client
import Simulator

/// Known bugs, planted one at a time: the simulator has to find each.
enum SimulateMutants {
    private static let scenarioRuns: UInt64 = 50

    static func run(
        _ names: [String],
        _ search: SimulateSearch,
        from first: UInt64,
        upTo runs: UInt64
    ) throws(CommandFailure) -> ExitStatus {
        guard !Mutants.names.isEmpty else {
            throw CommandFailure(.usage, "this build has no mutants; see docs/internals/testing.md")
        }
        var rows: [[String]] = []
        var missed = 0
        // Most mutants fall to the same few seeds, so each control run is made once.
        var clean: Set<RunOptions> = []
        // The simulator has no dialogue; `verdict explore` finds those.
        for name in names where !["promise-", "api-"].contains(where: name.hasPrefix) {
            var search = search
            search.extra = ["--mutant", name]
            if search.options.scenario == nil, search.options.nodes == nil {
                search.options.scenario = Mutants.scenarios[name]
            }
            let runs = search.options.scenario == nil ? runs : min(runs, scenarioRuns)
            var found: RunReport?
            var tried: UInt64 = 0
            try search.run(from: first, runs: runs) { report in
                tried += 1
                if report.violation != nil { found = report }
                return found == nil
            }
            var options = search.options
            options.seed = found?.seed ?? first
            if found != nil, !clean.contains(options),
                try SimulateSearch.once(options).violation != nil
            {
                missed += 1
                rows.append([name, "FAILS WITHOUT IT", "\(tried)", "\(options.seed)"])
                Terminal.print("\(name): seed \(options.seed) also fails without the mutant")
            } else if let found, let violation = found.violation {
                clean.insert(options)
                rows.append([name, violation.checker, "\(tried)", "\(found.seed)"])
                Terminal.print("\(name): \(violation.checker), \(tried) seeds: \(violation.what)")
            } else {
                missed += 1
                rows.append([name, "NOT FOUND", "\(tried)", "-"])
                Terminal.print("\(name): NOT FOUND in \(tried) seeds")
            }
        }
        Terminal.print(
            Terminal.table(["mutant", "found by", "seeds", "seed"], rows, right: [2, 3])
        )
        Terminal.print("\(rows.count) mutants, \(missed) not found")
        return missed == 0 ? .done : .no
    }
}
