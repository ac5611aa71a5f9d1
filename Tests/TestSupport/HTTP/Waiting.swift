import Glibc

/// A condition that did not come true in time.
struct TimedOut: Error, CustomStringConvertible {
    var description: String
}

/// Real or virtual time.
struct TestClock {
    let elapsed: () -> Duration
    /// Between two tries only: no test waits for a time to pass.
    let pause: () -> Void

    /// It pauses as long as the last try took, so that a costly one leaves processor time to other tests.
    ///
    /// Cheap tries stay 10 ms apart, because some tests send their load in them.
    static var real: TestClock {
        let start = ContinuousClock.now
        var tryStart = start
        return TestClock(
            elapsed: { start.duration(to: .now) },
            pause: {
                let milliseconds = tryStart.duration(to: .now) / .milliseconds(1)
                _ = poll(nil, 0, Int32(min(max(milliseconds, 10), 200)))
                tryStart = .now
            }
        )
    }
}

/// Waits until a value is there, asking again and again until the time is over.
///
/// A connection that fails meanwhile, as those to a node that starts or dies do, counts as not yet.
@discardableResult
func eventually<Value>(
    _ what: String,
    within limit: Duration = .seconds(20),
    on clock: TestClock = .real,
    value: () throws -> Value?
) throws -> Value {
    let deadline = clock.elapsed() + limit
    var last = "it never came"
    while true {
        do {
            if let value = try value() { return value }
        } catch let failure as ConnectionFailure {
            last = failure.description
        }
        guard clock.elapsed() < deadline else {
            throw TimedOut(description: "not in \(limit): \(what) (\(last))")
        }
        clock.pause()
    }
}

func eventually(
    _ what: String,
    within limit: Duration = .seconds(20),
    on clock: TestClock = .real,
    isTrue: () throws -> Bool
) throws {
    let _: Void = try eventually(what, within: limit, on: clock) { try isTrue() ? () : nil }
}
