/// The requests of a workload, and what their responses have to be.
protocol BenchRequests {
    /// How many callbacks a finished attempt has in its timeline.
    var recordedCallbacks: ClosedRange<UInt64> { get }

    func attemptName(_ number: Int) -> String

    mutating func append(
        _ kind: BenchWorkload.Kind,
        attempt: Int,
        node: Int,
        to bytes: inout [UInt8]
    )

    mutating func judge(
        _ answer: BenchAnswer,
        in bytes: [UInt8],
        to kind: BenchWorkload.Kind,
        attempt: Int,
        isRetried: Bool
    ) -> BenchWorkload.Judgement
}
