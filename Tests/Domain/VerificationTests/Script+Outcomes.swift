import Verification

/// Attempts of the active level, named by number.
extension Script {
    /// With three items in a page of the feed.
    static func upgraded(to level: FeatureLevel = .newest) -> Script {
        var limits = VerificationLimits()
        limits.feedPage = 3
        return Script(limits: limits, level: level)
    }

    static func id(_ number: Int) -> AttemptID { attempt("va_\(number)") }

    @discardableResult
    mutating func open(
        number: Int,
        subject: String = "ann",
        call: String? = nil,
        limit: GuessLimit = .unlimited,
        expiresIn: UInt32 = 600
    ) -> Applied {
        var open = opening(Script.id(number), subject: subject, expiresIn: expiresIn, maxTries: 9)
        (open.level, open.call, open.guessLimit) = (machine.level, call, limit)
        open.salt = Salt(high: 1, low: 2)
        return apply(.open(open))
    }

    @discardableResult
    mutating func guess(_ digits: [UInt8], number: Int, call: String = "CA1") -> Decision? {
        let step = index
        return send(
            callback(
                .digits,
                attempt: Script.id(number),
                call: call,
                sequence: step,
                digits: digits
            )
        )
    }

    /// Opens and verifies attempts, one a second.
    mutating func verify(_ numbers: Range<Int>) {
        for number in numbers {
            advance(seconds: 1)
            open(number: number, expiresIn: 1)
            guess(Script.right, number: number)
        }
    }

    mutating func keep(details: UInt64, outcomes: UInt64?) {
        apply(.settings(RetentionSettings(retentionSeconds: details, forgetAfterSeconds: outcomes)))
    }

    var ann: SubjectView { machine.subject("ann", at: time) }
}

extension StateMachine {
    var allFeedItems: [FeedItem] {
        var items: [FeedItem] = []
        for page in 0...feed.fullPages { items += feedItems(page: page, in: 0..<UInt64.max) }
        return items
    }
}
