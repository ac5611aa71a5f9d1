import Client
import Providers
import Verification

/// Applies the entries that a three-node cluster logs for whole verifications, evenly spread over past days.
struct CallHistory {
    /// The index of the newest entry.
    private(set) var index: UInt64 = 0
    private let start: UInt64
    /// Milliseconds from one verification to the next.
    private let interval: Double

    private static let regions = ["us-east", "eu-west", "ap-southeast"]
    private static let digest = [UInt8](repeating: 3, count: 32)
    private static let flow = FlowDefinition(
        digest: FlowDigest(bytes: [UInt8](repeating: 7, count: 32)),
        name: "login",
        kind: .code,
        prompt: "Please enter your code.",
        retryPrompt: "That was wrong.",
        language: "en-US",
        digits: 6,
        maxTries: 3,
        graceSeconds: 30,
        expirySeconds: 600,
        waitSeconds: 2
    )

    /// The verification with this number; the same in every history.
    static func call(_ number: Int) -> BenchCall { BenchCall(number, run: 0) }

    /// Prepares an empty state for `count` verifications, the last of which ends before `now`.
    init(count: Int, days: Int, until now: UInt64, in machine: inout StateMachine) {
        let span = min(UInt64(days) * 86_400_000, now)
        (start, interval) = (now - span, Double(span) / Double(count))
        var definition = Self.flow
        definition.call = CallSettings(level: .newest, speech: Self.flow.speech)
        machine.activate(.newest, at: EntryIndex(1), time: LogTime(milliseconds: start))
        _ = machine.apply(.defineFlow(definition), at: EntryIndex(2), time: machine.time)
        index = 2
    }

    /// Plays one verification; its subject's record must be loaded.
    mutating func play(_ number: Int, in machine: inout StateMachine) throws(CommandFailure) {
        let call = Self.call(number)
        guard let id = AttemptID(call.attempt) else {
            throw CommandFailure(.no, "\(call.attempt) is not an attempt ID")
        }
        // Calls do not overlap here, so a busy history has shorter ones.
        let gap = min(3000, UInt64(interval) / UInt64(BenchCall.steps.count))
        var time = max(start + UInt64(interval * Double(number)), machine.time.milliseconds)
        for kind in BenchCall.steps {
            index += 1
            let origin = origin(at: time)
            let command: Verification.Command =
                kind == .open
                ? .open(open(call, id, origin)) : .callback(callback(kind, call.call, id, origin))
            let applied = machine.apply(
                command,
                at: EntryIndex(index),
                time: LogTime(milliseconds: time)
            )
            switch applied {
            case .opened(isNew: true, _): break
            case .decided(let decision)
            where decision.disposition == (kind == .completed ? .late : .accepted): break
            default: throw CommandFailure(.no, "\(kind.name) \(call.attempt): \(applied)")
            }
            time += gap
        }
    }

    private func origin(at time: UInt64) -> Origin {
        let (sequence, place) = index.quotientAndRemainder(dividingBy: UInt64(Self.regions.count))
        let node = UInt32(place + 1)
        return Origin(
            node: node,
            region: Self.regions[Int(place)],
            receivedAt: WallTime(milliseconds: time - min(time, 2)),
            request: RequestID(node: node, incarnation: .max - place, sequence: sequence)
        )
    }

    private func open(_ call: BenchCall, _ id: AttemptID, _ origin: Origin) -> OpenAttempt {
        var open = OpenAttempt(
            attempt: id,
            flow: Self.flow.digest,
            subject: call.subject,
            expiresInSeconds: Self.flow.expirySeconds,
            challenge: Self.digest,
            maxTries: Self.flow.maxTries,
            targets: [Target(state: .verified, url: call.target)],
            stated: .target(.verified),
            origin: origin
        )
        open.level = .newest
        open.origin.client = "ingest"
        open.codeShape = DigitsShape(of: BenchCall.digits.utf8)
        open.salt = Salt(high: ~index, low: ~index)
        open.guessLimit = GuessLimit(failures: 100, lockSeconds: 0)
        open.variables = BenchCall.variables
        return open
    }

    private func callback(
        _ kind: BenchWorkload.Kind,
        _ call: String,
        _ id: AttemptID,
        _ origin: Origin
    ) -> Callback {
        var received = NormalizedCallback(call: call, event: .answered, wantsDocument: true)
        if let progress = BenchCall.progress(kind) {
            (received.event, received.sequence) = (progress.event, progress.sequence)
            received.status = kind == .completed ? .completed : nil
            received.occurredAt = WallTime(
                milliseconds: origin.receivedAt.milliseconds / 1000 * 1000
            )
            received.wantsDocument = false
        } else if kind == .decide {
            (received.event, received.sequence) = (.digits, 1)
            received.shape = DigitsShape(of: BenchCall.digits.utf8)
        }
        received.signer = "twilio:5f3a9c21"
        var callback = received.callback(
            of: id,
            provider: TwilioProvider.name,
            digits: kind == .decide ? Self.digest : nil,
            origin: origin
        )
        callback.level = .newest
        return callback
    }
}
