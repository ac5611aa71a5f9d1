import Client
import Journal
import Reactor
import Store
import Verification

extension StateBench {
    static func subject(_ number: Int) -> String { "user-\(number)" }
    static func call(_ number: Int) -> String { "CA\(number)" }

    /// Finds random attempts by subject and by call, each time reading both records from the data files.
    static func search(_ machine: inout StateMachine, _ store: StateStore, _ disk: inout FileDisk)
        throws -> String
    {
        func load(_ key: RecordKey) throws {
            var places: [RecordPlace] = []
            machine.unloaded(key, into: &places)
            for place in places {
                let read = store.read(place.location, number: 0)
                let bytes = try disk.read(read.file, at: read.offset, count: read.count)
                try machine.load(StateStore.record(in: bytes, of: read), from: place)
            }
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
        var (bySubject, byCall) = (Longest(), Longest())
        for _ in 0..<min(count, 20_000) {
            let (wantedSubject, wantedCall) = (
                subject(.random(in: 0..<count)), call(.random(in: 0..<count))
            )
            guard try bySubject.measure({ try findBySubject(wantedSubject) }) != nil,
                try byCall.measure({ try findByCall(wantedCall) }) != nil
            else { throw CommandFailure(.no, "\(wantedSubject) or \(wantedCall) was not found") }
            machine.evict(keeping: 0)
        }
        return "µs per look-up (p50, p99.9, max): subject \(bySubject.text), call \(byCall.text)\n"
    }
}
