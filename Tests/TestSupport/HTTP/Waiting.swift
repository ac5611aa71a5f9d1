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

    /// Its pauses grow from 10 to 100 ms, because a try may cost a process or a whole metrics page.
    static var real: TestClock {
        let start = ContinuousClock.now
        var pauses: Int32 = 0
        return TestClock(
            elapsed: { start.duration(to: .now) },
            pause: {
                pauses += 1
                _ = poll(nil, 0, min(10 * pauses, 100))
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
