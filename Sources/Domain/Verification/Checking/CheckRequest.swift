/// One request that a node may send to a checker; it is open until its entry is recorded or its time is up.
struct CheckRequest: Sendable {
    /// Longer than any request is held; a result that comes later counts as a failed check.
    static let lifetimeSeconds: UInt32 = 15

    let key: CallbackKey
    let call: String?
    let origin: Origin
    let moment: Moment
    /// Why it gave no verdict; empty if it did, or if that is unknown.
    var error = ""

    var endsAt: LogTime { moment.time.advanced(bySeconds: Self.lifetimeSeconds) }

    func encode(into bytes: inout [UInt8], at level: FeatureLevel) {
        bytes.append(text: key.text)
        bytes.append(optionalText: call)
        bytes.append(origin)
        bytes.append(varint: moment.index.number)
        bytes.append(varint: moment.time.milliseconds)
        if level.rules.explainsOutcomes { bytes.append(text: error) }
    }
}

/// An attempt's requests to its checker.
struct Checks: Sendable {
    /// In log order.
    private(set) var requests: [CheckRequest] = []

    mutating func add(_ request: CheckRequest) { requests.append(request) }

    mutating func record(error: String, of key: CallbackKey) {
        if let at = requests.lastIndex(where: { $0.key == key }) { requests[at].error = error }
    }

    func newest(of key: CallbackKey) -> CheckRequest? { requests.last { $0.key == key } }
}

extension CheckRequest {
    init(from reader: inout ByteReader, at level: FeatureLevel) throws(CommandDecodeError) {
        key = CallbackKey(logged: try reader.text("key"))
        call = try reader.optionalText("call")
        origin = try reader.origin()
        let index = EntryIndex(try reader.varint())
        moment = Moment(index: index, time: LogTime(milliseconds: try reader.varint()))
        if level.rules.explainsOutcomes { error = try reader.text("check error") }
    }
}
