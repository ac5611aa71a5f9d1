// Checks of what clients were answered.

extension Check {
    /// What an answer belongs to: the opening, or a callback.
    ///
    /// Other digits at one step are another callback.
    private enum Question: Hashable {
        case open
        case post(Int)
    }

    private static func question(_ exchange: Exchange, _ history: History) -> Question? {
        switch exchange.kind {
        case .open: return .open
        case .post(let post):
            return history.scripts[exchange.attempt].posts[post].isPoll ? nil : .post(post)
        case .read, .localRead: return nil
        }
    }

    /// Where a callback that is late may be taken as new, once.
    private struct Taking: Hashable {
        var post: Int
        var node: Int
    }

    static func sameAnswer(_ history: History, _ places: [[Int]]) -> Check {
        var check = Check(
            "same answer for ever",
            "a retried callback gets the same bytes from every node, before and after every fault"
        )
        for of in places {
            var first: [Question: Exchange] = [:]
            for place in of {
                let exchange = history.exchanges[place]
                guard let answer = exchange.goodAnswer,
                    let question = question(exchange, history)
                else { continue }
                guard let known = first[question], let knownAnswer = known.answer else {
                    first[question] = exchange
                    continue
                }
                check.note(
                    answer.body == knownAnswer.body
                        ? nil
                        : """
                        \(describe(exchange, history)): node \(exchange.node) answers \
                        \(history.text(answer.body)), node \(known.node) answered \
                        \(history.text(knownAnswer.body))
                        """
                )
            }
        }
        return check
    }

    static func answeredOnce(_ history: History, _ places: [[Int]], _ facts: RunFacts) -> Check {
        var check = Check(
            "a key is taken once",
            "a callback counts once, and its retries are answered \"repeated\"; after the outcome, "
                + "each node may answer \"late\" once, and again just after a restart"
        )
        for of in places {
            var first: [Int: Exchange] = [:]
            var decided: [Int: Exchange] = [:]
            var late: [Taking: Exchange] = [:]
            for place in of {
                let exchange = history.exchanges[place]
                guard case .post(let post) = exchange.kind,
                    let disposition = exchange.goodAnswer?.disposition, disposition != .repeated,
                    disposition != .mismatched
                else { continue }
                // Of what is late nodes do not hear from each other before they answer; but who knows that
                // it is late knows all that was taken before.
                let isLate = disposition == .late || disposition == .contradicted
                let taking = Taking(post: post, node: exchange.node)
                if let earlier = late[taking], isBehind(exchange, after: earlier, history, facts) {
                    late[taking] = nil
                }
                let known = isLate ? decided[post] ?? late[taking] : first[post]
                if first[post] == nil { first[post] = exchange }
                if isLate { late[taking] = exchange } else { decided[post] = exchange }
                check.note(
                    known.map {
                        """
                        \(describe(exchange, history)): \(disposition.rawValue) at node \
                        \(exchange.node), was \($0.answer?.disposition?.rawValue ?? "?") at node \
                        \($0.node)
                        """
                    }
                )
            }
        }
        return check
    }

    /// Whether the node restarted between two requests, and may not have applied its log again by the later one.
    private static func isBehind(
        _ later: Exchange,
        after earlier: Exchange,
        _ history: History,
        _ facts: RunFacts
    ) -> Bool {
        guard let start = facts.starts[later.node]?.last(where: { $0 < later.returned }),
            earlier.invoked < start
        else { return false }
        // A node answers `accepted` only once it has applied that entry, and so all before it.
        return !history.exchanges.contains {
            $0.node == later.node && $0.goodAnswer?.disposition == .accepted
                && start < $0.invoked && $0.returned < later.invoked
        }
    }

    static func oneCallGetsThrough(_ history: History, _ places: [[Int]]) -> Check {
        var check = Check(
            "one call gets through",
            "at most one call of an attempt is ever sent to the verified target"
        )
        for (attempt, of) in places.enumerated() {
            let script = history.scripts[attempt]
            var calls: Set<Int> = []
            for exchange in of.map({ history.exchanges[$0] }) {
                guard case .post(let post) = exchange.kind, !script.posts[post].isOwnForm,
                    let answer = exchange.goodAnswer,
                    ToldState.leadsToVerifiedTarget(history.bodies[answer.body])
                else { continue }
                calls.insert(script.posts[post].call)
            }
            guard !calls.isEmpty else { continue }
            check.note(
                calls.count == 1 ? nil : "\(script.name): calls \(calls.sorted()) got through"
            )
        }
        return check
    }

    /// Answers that must not be, whatever happened: a good request is refused, or an attempt that was
    /// opened is not found.
    static func rightAnswers(_ history: History) -> Check {
        var check = Check(
            "every answer has its form",
            "a valid request succeeds or is told to retry, and an opened attempt is always found"
        )
        var openAt = [UInt64](repeating: .max, count: history.scripts.count)
        for exchange in history.exchanges where exchange.kind == .open {
            guard exchange.goodAnswer != nil else { continue }
            openAt[exchange.attempt] = min(openAt[exchange.attempt], exchange.returned)
        }
        for exchange in history.exchanges {
            guard let answer = exchange.answer else { continue }
            check.note(problem(answer, exchange, openAt[exchange.attempt], history))
        }
        return check
    }

    private static func problem(
        _ answer: Exchange.Answer,
        _ exchange: Exchange,
        _ openAt: UInt64,
        _ history: History
    ) -> String? {
        let what = describe(exchange, history)
        switch answer.status {
        case 200, 201:
            if answer.pending != nil { return nil }
            guard case .post(let post) = exchange.kind else {
                return answer.told == .nothing ? "\(what): says no state" : nil
            }
            let scripted = history.scripts[exchange.attempt].posts[post]
            if scripted.isPoll { return answer.told == .nothing ? "\(what): says nothing" : nil }
            return answer.disposition == nil ? "\(what): no disposition" : nil
        case 404:
            if exchange.kind == .localRead || exchange.invoked <= openAt { return nil }
            return "\(what): 404 at node \(exchange.node), after it was opened"
        case 408, 500..., 429: return nil
        default:
            return "\(what): \(answer.status) \(history.text(answer.body))"
        }
    }

    static func linearizability(_ history: History, _ places: [[Int]]) -> Check {
        var check = Check(
            "linearizability",
            "once any client has seen an outcome, no later request sees the attempt open or with "
                + "another outcome"
        )
        for (attempt, of) in places.enumerated() where !of.isEmpty {
            let operations = history.registerOperations(of: attempt, of)
            check.note(
                WriteOnceRegister.violation(of: operations).map {
                    "\(history.scripts[attempt].name): \($0)"
                }
            )
        }
        return check
    }

    static func describe(_ exchange: Exchange, _ history: History) -> String {
        let script = history.scripts[exchange.attempt]
        let what =
            switch exchange.kind {
            case .open: "open"
            case .post(let post): script.key(of: post) ?? "poll"
            case .read: "read"
            case .localRead: "local read"
            }
        return "\(script.name) \(what) [\(milliseconds(exchange.invoked))]"
    }
}
