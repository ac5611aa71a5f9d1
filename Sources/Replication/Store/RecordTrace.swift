import Digest
import Journal

/// What is left of a damaged record, by which another node's copy is known to be the very same.
///
/// All replicas encode one version of an attempt alike. Damage that spares either the record's checksum or all that it
/// covers so leaves proof of what was written: no older or newer version passes, nor one of a replica that differs.
package struct RecordTrace: Hashable, Sendable {
    /// Which attempt it is, by the order of opening.
    package var ordinal: UInt64
    /// The CRC-32C that stands in front of it.
    package var stored: UInt32
    /// That of the bytes as they are now.
    package var computed: UInt32

    package init(ordinal: UInt64, stored: UInt32, computed: UInt32) {
        self.ordinal = ordinal
        self.stored = stored
        self.computed = computed
    }

    /// Of the bytes at the place that a line of the list names; `nil` if checksum and length are gone, as in a zeroed page.
    package init?(of bytes: [UInt8], _ entry: FooterEntry) {
        guard bytes.count >= RunRecord.prefix, bytes.uint64(at: 0) != 0 else { return nil }
        let end = min(bytes.count, RunRecord.prefix + Int(bytes.uint32(at: 4)))
        self.init(
            ordinal: entry.ordinal,
            stored: bytes.uint32(at: 0),
            computed: CRC32C.checksum(of: bytes[4..<end])
        )
    }

    /// The record as it stood in its run, if this is its payload.
    package func record(of payload: ArraySlice<UInt8>) -> [UInt8]? {
        var record: [UInt8] = []
        RunRecord.append(payload, to: &record)
        let checksum = record.uint32(at: 0)
        return checksum == stored || checksum == computed ? record : nil
    }
}

extension FooterEntry {
    /// Whether a record is as long as this line says.
    package func fits(_ record: [UInt8]) -> Bool {
        (0..<FooterEntry.lengthUnit).contains(length - record.count)
    }
}
