import Chaos
import Relays

/// Begins and ends the faults of a schedule at their times, and records what has happened.
final class FaultTimeline {
    /// A fault that has been brought about.
    struct Injection {
        /// The slots of the nodes that it hits.
        var nodes: [Int]
        var heal: () -> Void
    }

    /// What a kind of cluster does for a fault.
    protocol Injector: AnyObject {
        /// The slot of the leader, counted from 1.
        var leader: Int? { get }
        func mustWait(_ fault: PlannedFault) -> Bool
        /// `target` and `peer` are two different slots, unless there is only one.
        func inject(_ fault: PlannedFault, target: Int, peer: Int) -> Injection
    }

    private let loop: PollLoop
    private let nodeCount: Int
    private weak var injector: (any Injector)?
    private var running: [(fault: PlannedFault, began: UInt64, injection: Injection)] = []
    private(set) var injected: [InjectedFault] = []
    private(set) var isOver = false

    init(_ loop: PollLoop, nodeCount: Int) {
        self.loop = loop
        self.nodeCount = nodeCount
    }

    var active: [PlannedFault] { running.map(\.fault) }
    /// What is under way, in words.
    var names: [String] { active.map { "\($0.number) \($0.kind.rawValue)" } }

    func plan(_ faults: [PlannedFault], from start: UInt64, by injector: any Injector) {
        self.injector = injector
        for fault in faults {
            loop.at(start + UInt64(fault.at) * 1_000_000) { [weak self] in self?.begin(fault) }
        }
    }

    private func begin(_ fault: PlannedFault) {
        guard !isOver, let injector else { return }
        guard !injector.mustWait(fault) else {
            return loop.after(milliseconds: 100) { [weak self] in self?.begin(fault) }
        }
        let target = (fault.aimsAtLeader ? injector.leader : nil) ?? fault.node + 1
        let peer = fault.peer + 1 == target ? target % nodeCount + 1 : fault.peer + 1
        let injection = injector.inject(fault, target: target, peer: peer)
        running.append((fault, loop.now, injection))
        // A rolling restart lasts until its last node is back, and then calls `end`.
        if fault.kind != .rollingRestart {
            loop.after(milliseconds: fault.duration) { [weak self] in self?.end(fault) }
        }
    }

    func end(_ fault: PlannedFault) {
        guard let place = active.firstIndex(of: fault) else { return }
        let (_, began, injection) = running.remove(at: place)
        injection.heal()
        injected.append(
            InjectedFault(plan: fault, began: began, ended: loop.now, nodes: injection.nodes)
        )
    }

    /// Ends all faults now; none begins any more.
    func endAll() {
        isOver = true
        for fault in active { end(fault) }
    }
}
