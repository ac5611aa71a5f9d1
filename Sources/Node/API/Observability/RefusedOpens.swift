import Configuration
import HTTP
import Providers
package import Raft
import Verification

/// The newest people for whom an open was refused, for the finding `opens_refused`.
///
/// It keeps only a keyed hash of each, which goes to the other nodes and nowhere else.
package struct RefusedOpens {
    package struct Refusal {
        /// `nil` if the client is unknown; each such refusal counts.
        package let person: String?
        package let status: Int
        package let time: Instant
    }

    /// As many as the finding needs.
    private static let maxPeople = 7
    /// These show that the flow's rules work, as when a batch is run again.
    private static let limitsOfSubject: Set<Problem.Kind> = [.subjectLocked, .attemptLimit]

    /// One for each person, oldest first.
    package private(set) var newest: [Refusal] = []
    private let keys: AttemptKeys

    init(_ secrets: Secrets) { keys = AttemptKeys(secrets.digestKey) }

    mutating func record(_ problem: Problem, of exchange: Exchange, at now: Instant) {
        // Any scanner sends requests without this header, while a backend's empty token leaves it in place.
        guard let request = exchange.request, request.headers.firstBytes("authorization") != nil
        else { return }
        if Self.limitsOfSubject.contains(problem.kind) { return }
        var person: String?
        // A wrong token is the backend's fault, even if it repeats one open.
        if exchange.client != nil {
            let name = (try? FormBody.parse(request)).flatMap(Self.person(in:))
            person = keys.personMark(name ?? "attempt \(exchange.route.attempt.text)")
            newest.removeAll { $0.person == person }
        }
        if newest.count == Self.maxPeople { newest.removeFirst() }
        newest.append(Refusal(person: person, status: problem.status, time: now))
    }

    /// Reads no other field, since the fault of the open may be anywhere in its body.
    private static func person(in body: JSONNode) -> String? {
        if let subject = body["subject"].text, !subject.isEmpty { return "subject \(subject)" }
        return body["dial"]["to"].text.map { "number \($0)" }
    }
}

extension JSONNode {
    fileprivate subscript(name: String) -> JSONNode {
        guard case .object(let members) = self else { return .null }
        return members.first { $0.name == name }?.value ?? .null
    }

    fileprivate var text: String? { if case .string(let text) = self { text } else { nil } }
}
