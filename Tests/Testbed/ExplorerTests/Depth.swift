import Foundation

/// The number of events in a sequence, from 3 to 5, which `Tests/run` sets; each one takes about eight times as long.
let explorationDepth = ProcessInfo.processInfo.environment["EXPLORE_DEPTH"].flatMap { Int($0) } ?? 3
