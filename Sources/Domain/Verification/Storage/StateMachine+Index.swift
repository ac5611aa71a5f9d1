import Text

/// Reading, writing and loading index records.
extension StateMachine {
    /// The value of a record that has not expired; it must be loaded.
    func indexValue(_ key: IndexKey) -> ArraySlice<UInt8>? {
        let hash = self.hash(key)
        if let record = index.record(key, hash, retention) { return record.value }
        invariant(!hasUnloaded(indexRecord: hash), "an index record is read before it is loaded")
        return nil
    }

    /// Writes a record that is kept at least as long as an attempt decided at `time`.
    mutating func putIndex(_ key: IndexKey, time: LogTime, _ encode: (inout [UInt8]) -> Void) {
        let hash = self.hash(key)
        var value: [UInt8] = []
        value.reserveCapacity(64)
        encode(&value)
        index.put(key, hash, time: time, value: value, retention)
        if !key.kind.isPage { digest.fold { $0.append(contentsOf: value) } }
    }

    static func indexRecord(_ bytes: [UInt8]) -> IndexRecord {
        do {
            return try IndexRecord(decoding: bytes[...])
        } catch {
            fatalError("invariant broken: a record that was read does not decode: \(error)")
        }
    }

    mutating func loadIndex(_ bytes: ArraySlice<UInt8>, from place: RecordPlace)
        throws(CommandDecodeError)
    {
        guard index.isUnloaded(place) else { return }
        let record = try IndexRecord(decoding: bytes)
        guard hash(record.kind, record.key) == place.hash else { throw .invalid(field: "key") }
        paging.loads += 1
        index.load(record, from: place, keptUntil: paging.turn + 2)
    }

    /// Whether a record has to be loaded before it is read.
    package func isUnloaded(_ key: RecordKey) -> Bool {
        if case .attempt(let id) = key {
            return position(of: id) == nil && hasUnloaded(attempt: hash(id))
        }
        return hasUnloaded(indexRecord: recordHash(of: key))
    }

    package func unloaded(_ key: RecordKey, into places: inout [RecordPlace]) {
        if case .attempt(let id) = key { return unloaded(id, into: &places) }
        unloaded(indexRecord: recordHash(of: key), into: &places)
    }

    private func recordHash(of key: RecordKey) -> UInt64 {
        if case .attempt(let id) = key { return hash(id) }
        return key.indexKey.map { hash($0) } ?? 0
    }

    /// Keeps what is loaded of a record, and of others with its hash, in memory until `release`.
    package mutating func hold(_ key: RecordKey) { hold(hash: recordHash(of: key)) }
    package mutating func hold(hash: UInt64) { paging.held[hash, default: 0] += 1 }

    package mutating func release(_ key: RecordKey) { release(hash: recordHash(of: key)) }

    package mutating func release(hash: UInt64) {
        guard let count = paging.held[hash] else { return }
        paging.held[hash] = count > 1 ? count - 1 : nil
    }

    /// The index records to be loaded before an encoded command can be applied.
    func unloadedIndex(forCommand payload: [UInt8], into places: inout [RecordPlace]) {
        guard indexFile.isInUse || index.unloadedCount > 0,
            let names = try? Command.indexedNames(in: payload)
        else { return }
        if Command.isAboutDial(payload) { unloadedIndex(forDial: payload, into: &places) }
        if let call = names.call { unloaded(indexRecord: hash(.call, call), into: &places) }
        if let subject = names.subject {
            unloaded(indexRecord: hash(.subject, subject), into: &places)
        }
        // An open attempt is always in memory. A decided one, whose fraud report or check can lock, has to be loaded first.
        guard let text = names.judgedAttempt,
            let id = AttemptID(String(bounded: text)),
            let position = position(of: id),
            attempts[position].state == .open || attempts[position].keys.fraudLockSeconds > 0
                || attempts[position].flow.definition.checker != nil,
            !attempts[position].subject.isEmpty
        else { return }
        unloaded(indexRecord: hash(IndexKey.subject(attempts[position].subject)), into: &places)
    }
}
