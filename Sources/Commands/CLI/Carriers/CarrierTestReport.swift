import Client
import Configuration

/// The stages of a test call, judged by its timeline and by the callbacks that the nodes have refused.
struct CarrierTestReport {
    enum Result {
        case passed
        case failed(String)
        case waiting(for: String)
    }

    private enum Stage: String { case credentials, response, callback, signature, key }

    /// One line for each stage that has passed, in order.
    private(set) var passed: [String] = []
    private(set) var result = Result.passed
    let isDecided: Bool
    private let advice: CarrierAdvice

    init(
        _ attempt: String,
        through carrier: CarrierList.Carrier,
        _ timeline: Timeline,
        _ lists: [(node: Int, list: CarrierList)]
    ) {
        isDecided = timeline.entries.contains { $0.state_after ?? "open" != "open" }
        advice = CarrierAdvice(carrier: carrier)
        let callbacks = timeline.entries.filter { $0.provider == carrier.provider }
        result =
            judge(timeline.entries.compactMap(\.asDial).first)
            ?? judge(first: callbacks.first, of: attempt, lists) ?? judgeKey(callbacks)
    }

    private mutating func judge(_ dial: Attempt.Dial?) -> Result? {
        guard let dial, dial.status != "pending" else {
            return .waiting(for: "the carrier's response")
        }
        let detail = dial.detail ?? dial.status
        let isCallerID = detail.contains("caller ID")
        if !isCallerID, !detail.contains("status 407"),
            ["credentials", "status 401", "secrets"].contains(where: { detail.contains($0) })
        {
            return fail(.credentials, detail, advice.credentials)
        }
        // Other refusals may come before the carrier looks at the credentials.
        if dial.status == "placed" || isCallerID { pass(.credentials, "the carrier accepted them") }
        guard dial.status == "placed" else {
            return fail(.response, detail, isCallerID ? advice.callerID : advice.failure(of: dial))
        }
        pass(.response, "the carrier placed the call; answer it and press \(CarrierTestFlow.key)")
        return nil
    }

    private mutating func judge(
        first callback: Timeline.Entry?,
        of attempt: String,
        _ lists: [(node: Int, list: CarrierList)]
    ) -> Result? {
        // A refusal counts even if another node has then served the call.
        for (node, list) in lists {
            guard let refusal = list.refused_tests?.first(where: { $0.attempt == attempt }) else {
                continue
            }
            pass(.callback, "it reached node \(node)")
            return fail(
                .signature,
                "node \(node) refused it: \(refusal.reason)",
                advice.signature(refusal, origins: list.public ?? [])
            )
        }
        guard let callback else {
            guard isDecided else {
                return .waiting(for: "the first callback, until 35 s after dialing.ring_seconds")
            }
            return fail(
                .callback,
                "none arrived",
                advice.silence(origins: lists.flatMap { $0.list.public ?? [] })
            )
        }
        pass(.callback, "it reached node \(callback.node ?? 0)")
        pass(.signature, "it is valid")
        return nil
    }

    private mutating func judgeKey(_ callbacks: [Timeline.Entry]) -> Result {
        if callbacks.contains(where: { $0.code == "right" && $0.state_after == "verified" }) {
            pass(.key, "\(CarrierTestFlow.key) was pressed")
            return .passed
        }
        guard isDecided else { return .waiting(for: "the key \(CarrierTestFlow.key)") }
        if callbacks.contains(where: { $0.event == "digits" }) {
            return fail(.key, "another key arrived", advice.keys)
        }
        if callbacks.contains(where: { $0.event == "answered" }) {
            return fail(.key, "the call was answered, but no key arrived", advice.keys)
        }
        let end = callbacks.compactMap(\.status).last ?? "no end was reported"
        return fail(.key, "the call was not answered (\(end))", advice.unanswered)
    }

    private mutating func pass(_ stage: Stage, _ text: String) {
        passed.append("ok      \(stage.rawValue.padded(to: 11))  \(text)")
    }

    private func fail(_ stage: Stage, _ text: String, _ advice: String) -> Result {
        .failed("FAILED  \(stage.rawValue.padded(to: 11))  \(text)\n\nLikely cause: \(advice)")
    }
}
