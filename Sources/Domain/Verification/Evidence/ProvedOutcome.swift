internal import Digest
internal import Text

/// What a verified evidence file shows.
package struct ProvedOutcome: Hashable, Sendable {
    package var leaf: OutcomeLeaf
    package var head: TreeHead
    package var signers: [ProvedSigner]
    /// `nil` if the file has none, as after the attempt's details were removed.
    package var timeline: ProvedTimeline?

    /// `nil` if a deadline decided, or without a timeline.
    package var decidingCallback: ProvedTimeline.Callback? {
        timeline?.callbacks.last.flatMap { $0.stamp.index == leaf.index ? $0 : nil }
    }
}

/// A decoded leaf of the feed.
package struct OutcomeLeaf: Hashable, Sendable {
    package var sequence: UInt64
    package var index: EntryIndex
    package var decidedAt: LogTime
    package var state: AttemptState
    package var flow: FlowDigest
    package var attempt: AttemptID
    var commitment: [UInt8]

    package init?(_ bytes: [UInt8]) {
        var reader = ByteReader(bytes[...])
        guard let leaf = try? OutcomeLeaf(from: &reader), reader.remaining == 0 else { return nil }
        self = leaf
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        guard try reader.byte() == FeedEntry.leafVersion else { throw .invalid(field: "version") }
        sequence = try reader.fixed().byteSwapped
        index = EntryIndex(try reader.fixed().byteSwapped)
        decidedAt = LogTime(milliseconds: try reader.fixed().byteSwapped)
        state = try reader.raw("state")
        flow = FlowDigest(bytes: try reader.bytes(SHA256.byteCount))
        let name = try reader.slice(Int(try reader.byte()))
        guard let id = AttemptID(String(bounded: name)) else {
            throw .invalid(field: "attempt")
        }
        attempt = id
        commitment = try reader.bytes(SHA256.byteCount)
    }
}

/// The decoded content of a commitment; its texts come from clients and platforms.
package struct ProvedTimeline: Hashable, Sendable {
    /// When and where a request was received and committed.
    package struct Stamp: Hashable, Sendable {
        package var index: EntryIndex
        package var committedAt: LogTime
        package var receivedAt: WallTime
        package var node: UInt32
        package var region: String
        package var client: String?

        fileprivate init(from reader: inout ByteReader) throws(CommandDecodeError) {
            index = EntryIndex(try reader.varint())
            committedAt = LogTime(milliseconds: try reader.fixed())
            receivedAt = try reader.wallTime()
            node = try reader.number("node")
            region = try reader.text("region")
            client = try reader.textOrEmpty("client")
        }
    }

    package struct Callback: Hashable, Sendable {
        package var stamp: Stamp
        package var event: EventKind
        package var disposition: Disposition
        package var provider: String
        package var channel: String
        /// `nil` for digits.
        package var key: String?
        package var call: String?
        package var sequence: UInt64?
        package var occurredAt: WallTime?
        package var status: EndStatus?
        package var outcome: ClaimedOutcome?
        package var check: DigitsCheck?
        package var answeredBy: AnsweredBy?

        fileprivate init(from reader: inout ByteReader) throws(CommandDecodeError) {
            stamp = try Stamp(from: &reader)
            event = try reader.raw("event")
            disposition = try reader.raw("disposition")
            provider = try reader.text("provider")
            channel = try reader.text("channel")
            key = try reader.textOrEmpty("key")
            call = try reader.optionalText("call")
            sequence = try reader.flag("sequence") ? try reader.varint() : nil
            occurredAt =
                try reader.flag("time") ? WallTime(milliseconds: try reader.varint()) : nil
            status = try reader.flag("status") ? try reader.raw("status") : nil
            outcome = try reader.flag("outcome") ? try reader.raw("outcome") : nil
            check = try reader.rawOrZero("check")
            answeredBy = try reader.rawOrZero("answered by")
            // See `EvidenceValues` for these stand-ins.
            if event == .poll { event = .agent }
            if key == EvidenceValues.agentKeyMark {
                key = nil
                check = .agentKey
            }
        }
    }

    /// A variable that no open can name, so that released verifiers accept and show it.
    static let restoreMark = Variable(name: "verdict:after_restore", value: "true")

    package var isAfterRestore: Bool
    package var subject: String
    package var variables: [Variable]
    /// `nil` for an attempt of level 2.
    package var wording: ProvedWording?
    package var verifiedCall: String?
    package var opened: Stamp
    /// Up to the decision, in log order.
    package var callbacks: [Callback] = []

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        _ = try Salt(from: &reader)
        subject = try reader.text("subject")
        var variables = try reader.variables()
        wording = ProvedWording(takingFrom: &variables)
        isAfterRestore = variables.last?.name == Self.restoreMark.name
        self.variables = isAfterRestore ? variables.dropLast() : variables
        verifiedCall = try reader.optionalText("verified call")
        opened = try Stamp(from: &reader)
        for _ in 0..<(try reader.count(ofAtLeast: 20)) {
            callbacks.append(try Callback(from: &reader))
        }
        guard reader.remaining == 0 else { throw .trailingBytes(reader.remaining) }
    }
}
