internal import Digest

/// An item as a page stores it.
struct FeedEntry {
    let moment: Moment
    let state: AttemptState
    let flow: Int
    let attempt: ArraySlice<UInt8>
    /// Empty unless it is an outcome.
    let commitment: ArraySlice<UInt8>
    let isFraud: Bool
    let dialFailure: DialFailure?
    let alert: AlertType?
    var cause: OutcomeCause?
    /// Empty and 0 unless Verdict has placed the call.
    private(set) var carrier: ArraySlice<UInt8> = []
    private(set) var callingCode: UInt16 = 0
    /// Empty unless it is an outcome that has been decided at level 11.
    private(set) var region: ArraySlice<UInt8> = []
    /// Set for a dispute.
    private(set) var claimed: AttemptState?

    enum Content {
        case outcome(commitment: [UInt8], region: String?)
        case alert(AlertType)
        case dispute(claimed: AttemptState)
    }

    /// Says what follows the commitment; the values 1 and 2 are the alerts' types, which nothing follows.
    private enum Layout: UInt8 {
        case plain = 0
        case claim = 3
        case region = 5
        case causeAndRegion = 6
        /// The cause, the carrier and the calling code.
        case cause = 7

        var hasCause: Bool { self == .cause || self == .causeAndRegion }
        var hasRegion: Bool { self == .region || self == .causeAndRegion }
    }

    var isOutcome: Bool { alert == nil && claimed == nil }

    /// From level 3 on, the state's byte also has a dial failure in bit 3, the layout in bits 4 to 6, and fraud in bit 7.
    ///
    /// Bits 3 and 7 together stand for `noCallback`.
    static func encode(
        _ content: Content,
        of record: AttemptRecord,
        isFraud: Bool = false,
        at moment: Moment,
        into bytes: inout [UInt8]
    ) {
        func appendStart(layout: UInt8, failure: DialFailure? = nil, commitment: [UInt8] = []) {
            bytes.append(varint: moment.index.number)
            bytes.append(fixed: moment.time.milliseconds)
            let reason: UInt8 =
                isFraud ? 0x80 : failure == .notPlaced ? 0x08 : failure == .noCallback ? 0x88 : 0
            bytes.append(record.state.rawValue | layout << 4 | reason)
            bytes.append(varint: UInt64(record.flow.number))
            bytes.append(text: record.id.text)
            bytes.append(counted: commitment)
        }
        switch content {
        case .alert(let alert): appendStart(layout: alert.rawValue)
        case .dispute(let claimed):
            appendStart(layout: Layout.claim.rawValue)
            bytes.append(claimed.rawValue)
        case .outcome(let commitment, let region):
            let hasCause =
                record.attemptRules.explainsOutcomes
                && (record.state != .verified || record.dialing != nil)
            let layout: Layout =
                switch (hasCause, region != nil) {
                case (false, false): .plain
                case (false, true): .region
                case (true, false): .cause
                case (true, true): .causeAndRegion
                }
            appendStart(
                layout: layout.rawValue,
                failure: record.dialFailure,
                commitment: commitment
            )
            if hasCause {
                bytes.append(orZero: record.verdict?.cause)
                bytes.append(text: record.dialing?.carrier ?? "")
                bytes.append(varint: UInt64(record.dialing?.destination.callingCode ?? 0))
            }
            if let region { bytes.append(text: region) }
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        moment = Moment(
            index: EntryIndex(try reader.varint()),
            time: LogTime(milliseconds: try reader.fixed())
        )
        let byte = try reader.byte()
        (isFraud, alert) = (byte & 0x88 == 0x80, AlertType(rawValue: byte >> 4 & 7))
        dialFailure = byte & 0x08 == 0 ? nil : byte & 0x80 == 0 ? .notPlaced : .noCallback
        guard let state = AttemptState(rawValue: byte & 0x07),
            let layout = alert == nil ? Layout(rawValue: byte >> 4 & 7) : .plain
        else { throw .invalid(field: "state") }
        self.state = state
        flow = try reader.number("flow")
        attempt = try reader.counted()
        commitment = try reader.counted()
        guard Token.isValid(attempt) else { throw .invalid(field: "attempt") }
        if layout == .claim { claimed = try reader.raw("claim") as AttemptState }
        if layout.hasCause {
            cause = try reader.rawOrZero("cause")
            carrier = try reader.counted()
            callingCode = try reader.number("calling code")
        }
        if layout.hasRegion { region = try reader.counted() }
    }

    static let leafVersion: UInt8 = 1

    /// Appends the Merkle leaf; published hashes depend on these bytes, so they must never change.
    func appendLeaf(sequence: UInt64, flow: FlowDigest, date: LogTime, to leaf: inout [UInt8]) {
        leaf.reserveCapacity(96 + attempt.count)
        leaf.append(FeedEntry.leafVersion)
        leaf.append(fixed: sequence.byteSwapped)
        leaf.append(fixed: moment.index.number.byteSwapped)
        leaf.append(fixed: date.milliseconds.byteSwapped)
        leaf.append(state.rawValue)
        leaf.append(span: flow.bytes.span)
        leaf.append(UInt8(attempt.count))
        leaf.append(contentsOf: attempt)
        leaf.append(contentsOf: commitment)
    }
}
