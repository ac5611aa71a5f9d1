import Client
import Journal
import Reactor
import Store
import Verification

extension StateBench {
    /// Reads a record from the data files, unless it is in memory or does not exist.
    static func load(
        _ key: RecordKey,
        _ machine: inout StateMachine,
        _ store: StateStore,
        _ disk: inout FileDisk
    ) throws {
        var places: [RecordPlace] = []
        repeat {
            places.removeAll()
            machine.unloaded(key, into: &places)
            for place in places { try store.load(place, on: &disk, into: &machine) }
        } while !places.isEmpty
    }

    /// Finds random attempts by subject and by call, each time reading both records from the data files.
    static func search(_ machine: inout StateMachine, _ store: StateStore, _ disk: inout FileDisk)
        throws -> String
    {
        func load(_ key: RecordKey) throws { try Self.load(key, &machine, store, &disk) }
        func isExpired(_ number: Int) throws -> Bool {
            guard let id = AttemptID(CallHistory.call(number).attempt) else { return false }
            try load(.attempt(id))
            return machine.attempt(id) != nil && machine.variables(of: id).isEmpty
        }
        func findBySubject(_ subject: String) throws -> SearchHit? {
            try load(.subject(subject))
            guard let id = machine.subject(subject, at: machine.time).newestAttempt else {
                return nil
            }
            try load(.attempt(id))
            return machine.hit(id, subject: subject)
        }
        func findByCall(_ call: String) throws -> SearchHit? {
            try load(.call(call))
            guard let id = machine.attemptIDs(ofCall: call).first else { return nil }
            try load(.attempt(id))
            return machine.hit(id, call: call)
        }

        let count = machine.settledCount
        // No search finds an expired attempt, so bisect for the oldest one with details.
        var (first, end) = (0, count)
        while first < end {
            let middle = (first + end) / 2
            if try isExpired(middle) { first = middle + 1 } else { end = middle }
        }
        var (bySubject, byCall) = (Longest(), Longest())
        for _ in 0..<min(count - first, 20_000) {
            let (wantedSubject, wantedCall) = (
                CallHistory.call(.random(in: first..<count)).subject,
                CallHistory.call(.random(in: first..<count)).call
            )
            guard try bySubject.measure({ try findBySubject(wantedSubject) }) != nil,
                try byCall.measure({ try findByCall(wantedCall) }) != nil
            else { throw CommandFailure(.no, "\(wantedSubject) or \(wantedCall) was not found") }
            machine.evict(keeping: 0)
        }
        return "µs per look-up (p50, p99.9, max): subject \(bySubject.text), call \(byCall.text)\n"
    }
}
