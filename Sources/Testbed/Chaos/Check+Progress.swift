extension Check {
    /// Nanoseconds; about twice what a failover takes on the slowest disk of a schedule.
    private static let longestPause: UInt64 = 10_000_000_000

    package static func progress(_ history: History, during faults: [InjectedFault]) -> Check {
        var check = Check(
            "decides while faults last",
            "a lasting slow disk or thin link never stops commits for 10 s, even if the leader is killed"
        )
        // Late callbacks are answered without a majority, so only new attempts prove a commit.
        let commits = history.exchanges.filter { $0.kind == .open && $0.goodAnswer?.status == 201 }
            .map(\.returned).sorted()
        for fault in faults where fault.plan.kind.isLasting {
            let times = commits.filter { (fault.began...fault.ended).contains($0) }
            let pause = zip([fault.began] + times, times + [fault.ended]).map { $1 - $0 }.max() ?? 0
            check.note(
                pause < longestPause
                    ? nil
                    : "fault \(fault.plan.number): nothing was decided for \(ChaosReport.seconds(pause)) s"
            )
        }
        return check
    }
}
