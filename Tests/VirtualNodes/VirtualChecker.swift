@testable import TestSupport

/// A checker whose requests the test answers one by one.
final class VirtualChecker {
    let service: VirtualService
    private unowned let cluster: VirtualCluster
    private var taken = 0

    init(_ cluster: VirtualCluster) {
        (self.cluster, service) = (cluster, cluster.service(port: 1))
    }

    func next() throws -> VirtualService.Exchange {
        try eventually("the checker has another request", on: cluster.clock) {
            service.exchanges.count > taken
        }
        taken += 1
        return service.exchanges[taken - 1]
    }
}

extension VirtualService.Exchange {
    var id: String? { header("webhook-id") }
    var digits: String? { text.firstMatch(of: /"digits":"(.*?)"/).map { String($0.1) } }

    func answer(right: Bool) { answer(200, #"{"right":\#(right)}"#) }
}
