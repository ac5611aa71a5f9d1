// Checks of the calls that the cluster places.

extension Check {
    static func rungAsAsked(_ dials: DialHistory) -> Check {
        var check = Check(
            "rung no more than asked",
            "an attempt is rung at most once for its open and once for each idempotency key"
        )
        var unmatched = Dictionary(grouping: dials.requests.filter(\.rang), by: \.attempt)
        for attempt in dials.attempts {
            let rung = unmatched.removeValue(forKey: attempt.name)?.count ?? 0
            check.note(
                rung <= attempt.asked.count
                    ? nil : "\(attempt.name): \(rung) calls rung, \(attempt.asked.count) asked for"
            )
        }
        for name in unmatched.keys.sorted() { check.note("\(name): no client asked for a call") }
        return check
    }

    static func dialRequestedOnce(_ dials: DialHistory) -> Check {
        var check = Check(
            "no dial is requested twice",
            "all carriers together get at most one request for a dial, whatever they respond"
        )
        var seen: [String: Set<Int>] = [:]
        for request in dials.requests {
            let isNew = seen[request.attempt, default: []].insert(request.dial).inserted
            check.note(isNew ? nil : "\(request.summary) was requested again")
        }
        return check
    }

    static func noFailoverAfterUnknown(_ dials: DialHistory) -> Check {
        var check = Check(
            "no failover after unknown",
            "the next carrier is never tried after a request that has, or may have, placed a call"
        )
        let byAttempt = Dictionary(grouping: dials.requests, by: \.attempt)
        for attempt in dials.attempts {
            let requests = byAttempt[attempt.name] ?? []
            var lostResponses = attempt.lostResponses
            for request in requests where !request.isRefused {
                // A further call may start at any carrier, so a failover is a next dial that no client was given.
                var failover = requests.first {
                    $0.dial == request.dial + 1 && !attempt.dialNumbers.values.contains($0.dial)
                }
                if failover != nil, lostResponses > 0 {
                    (failover, lostResponses) = (nil, lostResponses - 1)
                }
                check.note(
                    failover.map {
                        "\($0.summary) follows neither a refusal nor a client's request"
                    }
                )
            }
        }
        return check
    }

    static func callsArePlaced(_ dials: DialHistory) -> Check {
        var check = Check(
            "calls are placed",
            "some calls ring, no valid request for one is rejected, and carriers can read their requests"
        )
        check.note(dials.requests.contains(where: \.rang) ? nil : "no call was placed")
        for text in dials.problems { check.object(text) }
        return check
    }
}
