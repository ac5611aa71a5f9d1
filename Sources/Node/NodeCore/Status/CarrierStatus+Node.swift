import API
import Outbound
import Replica

extension CarrierStatus {
    static func all(of node: Node, _ replica: borrowing ReplicaNode) -> [CarrierStatus] {
        let breakers = replica.isCurrentLeader ? node.dialer.failingCarriers : nil
        let clocks = node.frontEnd.clocks
        let isCaughtUp = replica.lag(at: clocks.now) == .caughtUp
        return node.dialer.carriers.map {
            CarrierStatus(
                $0,
                openBreakers: breakers,
                replica.machine,
                at: clocks.cluster,
                logTime: isCaughtUp ? clocks.logTime(of: replica) : nil
            )
        }
    }
}
