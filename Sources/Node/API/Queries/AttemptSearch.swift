import Digest
import HTTP
import Requests
import Text
import Verification

/// The query string of `GET /v1/attempts`, and its cursors.
struct AttemptSearch {
    private enum Filter {
        case attempts(AttemptFilter)
        case disputed(since: LogTime?)
    }

    private static let weekMilliseconds: UInt64 = 7 * 86_400_000
    private static let filters = ["subject", "call", "state", "disputed"]
    private static let parameters = filters + ["since", "limit", "cursor", HoldLimit.parameter]
    /// In hexadecimal: a checksum, an ordinal and an attempt ID.
    private static let maxCursorLength = 2 * (checksumLength + 21 + 128)
    private static let checksumLength = 4

    private let filter: Filter
    private var limit = 100
    private var cursor: SearchCursor?

    func query(in flows: FlowFilter, _ machine: borrowing StateMachine, at now: WallTime) -> Query {
        switch filter {
        case .attempts(let filter):
            return .attempts(filter, cursor: cursor, limit: limit, flows: flows)
        case .disputed(let since):
            let date =
                since
                ?? LogTime(milliseconds: now.milliseconds).back(
                    byMilliseconds: Self.weekMilliseconds
                )
            let start = max(machine.calendar.time(of: date), machine.retention.detailsMark)
            return .disputes(since: start, cursor: cursor, limit: limit, flows: flows)
        }
    }

    init(query: Substring?) throws(Problem) {
        let form = try AttemptSearch.form(query)
        filter = try AttemptSearch.filter(in: form)
        if let text = form.firstText("limit") {
            guard text.utf8.count <= 4, let number = Int(text), (1...1000).contains(number) else {
                throw .invalid(field: "limit", "must be a number from 1 to 1000")
            }
            limit = number
        }
        if let text = form.first("cursor") {
            guard let decoded = decode(text) else {
                throw .invalid(field: "cursor", "must be the next of a search with the same filter")
            }
            cursor = decoded
        }
    }

    private static func form(_ query: Substring?) throws(Problem) -> Form {
        let form: Form
        do throws(FormError) { form = try Form(query: query, maxPairs: 16) } catch {
            throw .invalid(field: "query", error.description)
        }
        for index in 0..<form.count {
            let bytes = form.name(index)
            let name = Token.isValid(bytes) ? String(bounded: bytes) : "query"
            guard parameters.contains(name) else {
                let known = parameters.joined(separator: ", ")
                throw .invalid(field: name, "unknown parameter; this route takes \(known)")
            }
            guard form.count(name) == 1 else {
                throw .invalid(field: name, "must appear only once")
            }
        }
        return form
    }

    private static func filter(in form: Form) throws(Problem) -> Filter {
        guard filters.count(where: { form.count($0) > 0 }) == 1 else {
            throw .invalid(
                field: "query",
                "needs exactly one of subject, call, state=open and disputed=true"
            )
        }
        guard let disputed = form.firstText("disputed") else {
            guard form.count("since") == 0 else {
                throw .invalid(field: "since", "is only allowed with disputed=true")
            }
            return .attempts(try attemptFilter(in: form))
        }
        guard disputed == "true" else { throw .invalid(field: "disputed", "must be true") }
        let since = try QueryParameters.time(form.firstText("since"), named: "since")
        return .disputed(since: since.map(LogTime.init(milliseconds:)))
    }

    private static func attemptFilter(in form: Form) throws(Problem) -> AttemptFilter {
        if let subject = form.first("subject") { return .subject(try Subject.text(subject)) }
        if let call = form.first("call") {
            guard CallID.isValid(call) else {
                throw .invalid(field: "call", "must be \(CallID.form), with + written as %2B")
            }
            return .call(String(bounded: call))
        }
        guard form.first("state")?.elementsEqual("open".utf8) == true else {
            throw .invalid(field: "state", "must be open; decided attempts are in /v1/feed")
        }
        return .open
    }

    func encode(_ cursor: SearchCursor) -> String {
        let position = Array("\(cursor.ordinal) \(cursor.next?.text ?? "")".utf8)
        return Hex.string(checksum(position) + position)
    }

    private func decode(_ text: ArraySlice<UInt8>) -> SearchCursor? {
        guard text.count <= AttemptSearch.maxCursorLength, let bytes = Hex.decode(text) else {
            return nil
        }
        let position = Array(bytes.dropFirst(AttemptSearch.checksumLength))
        guard bytes.starts(with: checksum(position)) else { return nil }
        let parts = position.split(separator: UInt8(ascii: " ")).map {
            String(bounded: $0)
        }
        guard let ordinal = parts.first.flatMap({ UInt64($0) }) else { return nil }
        return SearchCursor(ordinal: ordinal, next: parts.count > 1 ? AttemptID(parts[1]) : nil)
    }

    /// Makes a cursor that is cut short, or from another search, an error instead of a wrong page.
    private func checksum(_ position: [UInt8]) -> [UInt8] {
        let search =
            switch filter {
            case .attempts(.subject(let subject)), .attempts(.chain(let subject)):
                "subject \(subject)"
            case .attempts(.call(let call)): "call \(call)"
            case .attempts(.open): "open"
            case .disputed: "disputed"
            }
        let hash = SHA256.hash(of: position + Array(search.utf8))
        return Array(hash.prefix(AttemptSearch.checksumLength))
    }
}
