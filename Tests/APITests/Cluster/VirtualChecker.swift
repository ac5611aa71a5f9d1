@testable import TestSupport
import API
import Configuration
import Providers
import Requests
import Verification

/// A checker whose requests the test answers one by one.
final class VirtualChecker {
    struct Question {
        let id: String
        let digits: String
        fileprivate let finish: (DigitsEntry) -> Void

        func answer(right: Bool) { finish(right ? .right : .wrong) }
        func fail() { finish(.failed) }
        func refuse() { finish(.notSent) }
    }

    private unowned let cluster: VirtualCluster
    private var asked: ArraySlice<(CheckOrder, UInt64, VirtualNode)> = []

    init(_ cluster: VirtualCluster) { self.cluster = cluster }

    func ask(_ order: CheckOrder, context: UInt64, from node: VirtualNode) {
        asked.append((order, context, node))
    }

    func next() throws -> Question {
        let (order, context, node) = try eventually(
            "the checker has another request",
            on: cluster.clock
        ) { asked.popFirst() }
        let id = try AttemptKeys(cluster.secrets().digestKey).checkID(
            of: order.callback,
            digits: order.keys.bytes
        )
        return Question(id: id, digits: String(decoding: order.keys.bytes, as: UTF8.self)) {
            result in
            var callback = order.callback
            callback.entry = result
            if result == .failed { callback.checkError = "status 500" }
            node.deliver { $0.checked(callback, on: context, &$1) }
        }
    }
}
