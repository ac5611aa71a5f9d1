import Client
import Configuration
import Digest
import Glibc
import HTTP
import Reactor
import Synchronization

/// The trial carrier: it answers create-call requests at once, and queues their calls for the handset.
final class PhoneLine: Sendable {
    /// What holds the phone's port.
    enum Occupant { case phone, singleCall, unknown }

    private static let maxQueued = 100

    private let path: String
    private let file: ClusterFile
    private let onlyAttempt: String?
    private let testCalls: TestCalls?
    private let queue = Mutex<[PlacedCall]>([])

    /// Listens at the carrier's address; `nil` if that is in use.
    ///
    /// With `onlyAttempt` it refuses other attempts' calls, which nobody would play.
    init?(
        _ file: ClusterFile,
        at path: String,
        onlyAttempt: String? = nil,
        testCalls: TestCalls? = nil
    ) throws(CommandFailure) {
        (self.file, self.path, self.onlyAttempt, self.testCalls) = (
            file, path, onlyAttempt, testCalls
        )
        let port = Int(try file.trialCarrier().origin.address.port)
        do {
            try LoopbackServer.start(port: port) { self.respond(to: $0) }
        } catch {
            guard error.code == EADDRINUSE else { throw CommandFailure(.no, "\(error)") }
            return nil
        }
    }

    /// Asks for the account, which tells this cluster's phone from any other program.
    static func occupant(for file: ClusterFile) throws(CommandFailure) -> Occupant {
        let (carrier, origin) = try file.trialCarrier()
        let request = Request(
            method: .get,
            target: carrier.path + ".json",
            headers: Headers([("Authorization", carrier.authorization)]),
            body: []
        )
        let response = try? HTTPClient.send(request, to: origin, trust: nil, within: .seconds(2))
        let account: [String: String]? = response.flatMap { JSON.decode($0.body) }
        guard account?["sid"] == carrier.account else { return .unknown }
        return account?["status"] == "active" ? .phone : .singleCall
    }

    /// The oldest queued call; without one it returns `nil` after a short pause.
    func nextCall() -> PlacedCall? {
        if let call = queue.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) { return call }
        usleep(50_000)
        return nil
    }

    private func respond(to request: Request) -> Response {
        do {
            return try serve(request)
        } catch {
            if onlyAttempt == nil {
                Terminal.error("Refused a request with error \(error.code): \(error.message).")
            }
            return error.response
        }
    }

    private func serve(_ request: Request) throws(PlacedCall.Refusal) -> Response {
        // The phone may outlive a change of members, or `cluster/up --fresh`.
        let file = (try? ClusterFile.load(path)) ?? file
        let given = request.headers.first("authorization") ?? ""
        guard let carrier = file.phone,
            constantTimeEqual(Array(given.utf8), Array(carrier.authorization.utf8))
        else { throw .init(401, 20003, "the credentials are not those of phone in \(path)") }
        if request.method == .get, request.target == carrier.path + ".json" {
            return .json(200) {
                $0.member("sid", carrier.account)
                $0.member("status", onlyAttempt == nil ? "active" : "suspended")
            }
        }
        guard request.method == .post, request.target == carrier.path + "/Calls.json" else {
            throw .init(404, 20404, "calls are created with POST \(carrier.path)/Calls.json")
        }
        let call = try PlacedCall(request, for: file)
        let noRoom = PlacedCall.Refusal(429, 20429, "the phone has no room for another call")
        if let testCalls, let number = TestNumber(rawValue: call.to) {
            guard testCalls.start(call, at: number) else { throw noRoom }
            return call.response
        }
        // Only this thread adds calls.
        guard onlyAttempt ?? call.attempt == call.attempt,
            queue.withLock({ $0.count }) < Self.maxQueued
        else { throw noRoom }
        queue.withLock { $0.append(call) }
        return call.response
    }
}

extension ClusterFile {
    fileprivate func trialCarrier() throws(CommandFailure) -> (TrialCarrier, origin: WebOrigin) {
        guard let phone else {
            throw CommandFailure(
                .usage,
                """
                the cluster file has no phone: the cluster is not local, or an earlier release created it.
                Create a new one with verdict local up --dir DIR, or delete and replace it with cluster/up --fresh.
                """
            )
        }
        guard let origin = WebOrigin(phone.api), !origin.isSecure, origin.host == "127.0.0.1" else {
            throw CommandFailure(
                .usage,
                "phone.api in the cluster file must be http://127.0.0.1:PORT"
            )
        }
        return (phone, origin)
    }
}
