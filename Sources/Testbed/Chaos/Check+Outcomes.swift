// Checks of the feed, the webhooks and the evidence.

extension Check {
    static func oneFeed(_ outcomes: OutcomeHistory) -> Check {
        var check = Check(
            "one gapless feed",
            "a consumer that moves between nodes reads every node's feed, numbered without gaps"
        )
        var expected = 0
        for item in outcomes.consumed {
            check.note(
                item.sequence == expected
                    ? nil : "the consumer expected item \(expected) and got \(item.summary)"
            )
            expected = item.sequence &+ 1
        }
        for (node, feed) in zip(1..., outcomes.feeds) {
            if let (own, read) = zip(feed, outcomes.consumed).first(where: { $0 != $1 }) {
                check.object("node \(node) has \(own), the consumer read \(read)")
            }
            check.note(
                feed.count == outcomes.consumed.count
                    ? nil
                    : "node \(node) has \(feed.count) items, the consumer \(outcomes.consumed.count)"
            )
        }
        for text in outcomes.wrongResponses { check.object(text) }
        return check
    }

    static func feedHasDecisions(
        _ history: History,
        _ places: [[Int]],
        _ views: [[FinalView]],
        _ dialled: [DialledAttempt],
        _ feed: [ObservedItem]
    ) -> Check {
        var check = Check(
            "feed equals decisions",
            "the feed has every outcome exactly once, in log order, and nothing else"
        )
        for (earlier, item) in zip(feed, feed.dropFirst()) where item.index < earlier.index {
            check.object("\(item.summary) follows \(earlier.summary)")
        }
        var unmatched = Dictionary(grouping: feed, by: \.attempt)
        for (attempt, exchanges) in places.enumerated() {
            let name = history.scripts[attempt].name
            let told = exchanges.compactMap { history.exchanges[$0].goodAnswer?.told.outcome }
            let views = attempt < views.count ? views[attempt] : []
            let items = unmatched.removeValue(forKey: name) ?? []
            guard let item = items.first else {
                let held = views.compactMap { $0.state.flatMap { Outcome(rawValue: $0) } }
                if let outcome = told.first ?? held.first {
                    check.note("\(name) is \(outcome.rawValue), but not in the feed")
                }
                continue
            }
            check.note(items.count == 1 ? nil : "\(name) is in the feed \(items.count) times")
            if let other = told.first(where: { $0.rawValue != item.state }) {
                check.object("\(item.summary): a client was told \(other.rawValue)")
            }
            if views.isEmpty { check.object("\(item.summary): no node shows the attempt") }
            for view in views where view.state != item.state || view.decidedAt != item.index {
                let entry = view.decidedAt.map { " at entry \($0)" } ?? ""
                check.object(
                    "\(item.summary): node \(view.node) has \(view.state ?? "nothing")\(entry)"
                )
            }
        }
        for attempt in dialled {
            let states = unmatched.removeValue(forKey: attempt.name)?.map(\.state) ?? []
            if attempt.isVerified, states != [Outcome.verified.rawValue] {
                check.note("\(attempt.name) is verified, but the feed has \(states)")
            } else if !states.isEmpty {
                check.note(
                    states.count == 1 ? nil : "\(attempt.name) is in the feed \(states.count) times"
                )
            }
        }
        for item in feed where unmatched[item.attempt] != nil {
            check.note("\(item.summary): no client opened this attempt")
        }
        return check
    }

    static func evidenceVerifies(_ outcomes: OutcomeHistory) -> Check {
        var check = Check(
            "evidence verifies offline",
            "each file exported during the run proves its feed item after all nodes have stopped"
        )
        for evidence in outcomes.evidence {
            check.note(evidence.problem.map { "\(evidence.item.summary): \($0)" })
        }
        return check
    }

    static func webhooksDeliver(_ feed: [ObservedItem], _ outcomes: OutcomeHistory) -> Check {
        var check = Check(
            "webhooks deliver the feed",
            "the receiver gets every outcome and nothing else, signed; a retry has the same ID and body"
        )
        let items = Set(feed)
        var firstOfSequence: [Int: ObservedDelivery] = [:]
        var sequenceOfID: [String: Int] = [:]
        for delivery in outcomes.deliveries {
            guard let item = delivery.item else {
                let body = String(decoding: delivery.body.prefix(300), as: UTF8.self)
                check.note("a malformed event: \(body)")
                continue
            }
            check.note(items.contains(item) ? nil : "\(item.summary) is not in the feed")
            if !delivery.hasValidSignature { check.object("\(item.summary): wrong signature") }
            let first = firstOfSequence[item.sequence] ?? delivery
            firstOfSequence[item.sequence] = first
            if first.id != delivery.id {
                check.object("\(item.summary) came as \(first.id) and as \(delivery.id)")
            }
            if first.body != delivery.body { check.object("\(item.summary) came with two bodies") }
            if let other = sequenceOfID.updateValue(item.sequence, forKey: delivery.id),
                other != item.sequence
            {
                check.object("items \(other) and \(item.sequence) share the ID \(delivery.id)")
            }
        }
        let accepted = outcomes.acceptedSequences
        for item in feed where !accepted.contains(item.sequence) {
            check.note("\(item.summary) was not delivered")
        }
        return check
    }
}
