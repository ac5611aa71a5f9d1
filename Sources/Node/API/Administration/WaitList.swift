/// Operators' requests and what each waits for, in order of arrival; there are few at a time.
struct WaitList<Wait> {
    typealias Entry = (exchange: Exchange, wait: Wait)

    private var entries: [Entry] = []

    mutating func add(_ exchange: Exchange, _ wait: Wait) { entries.append((exchange, wait)) }

    @discardableResult
    mutating func take(_ context: UInt64) -> Entry? {
        entries.firstIndex { $0.exchange.context == context }.map { entries.remove(at: $0) }
    }

    /// Removes the requests for which `end` has a result, and returns the results.
    mutating func finish<Result>(_ end: (Exchange, Wait) -> Result?) -> [Result] {
        var results: [Result] = []
        entries.removeAll { entry in
            guard let result = end(entry.exchange, entry.wait) else { return false }
            results.append(result)
            return true
        }
        return results
    }
}
