import Digest
import Journal
import Replica

/// A peer's connection: the size of its pieces, a frame's type, and the frame's body.
///
/// The target adds the frame's header, except after type 0, where the input is the whole stream.
struct PeersTarget: FuzzTarget {
    static let name = "peers"
    static let dictionaryFolders = ["Wire"]

    private static let typeOffset = 5
    private static let wholeStream: UInt8 = 0

    func seeds() -> [[UInt8]] {
        let frames = PeerSamples.frames.map(\.encoded)
        return frames.map { [0, $0[Self.typeOffset]] + $0.dropFirst(Frame.headerLength) }
            + [[0, Self.wholeStream] + frames.prefix(3).joined()]
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let pieceSize = Int(rest.takeByte()) + 1
        let type = rest.takeByte()
        let stream = type == Self.wholeStream ? rest : Self.frame(type, body: rest)[...]
        let whole = Self.decode([stream])
        try check(
            Self.decode(stream.pieces(of: pieceSize)) == whole,
            "pieces give the same frames as the whole"
        )
        for frame in whole {
            try check(Self.decode([frame.encoded[...]]) == [frame], "a frame decodes to itself")
        }
        return !whole.isEmpty
    }

    private static func frame(_ type: UInt8, body: ArraySlice<UInt8>) -> [UInt8] {
        var covered = [Frame.version, type, 0, 0]
        covered.append(littleEndian: UInt32(body.count))
        var header = "VDCT".bytes + covered
        header.append(littleEndian: CRC32C.checksum(of: covered))
        header.append(littleEndian: CRC32C.checksum(of: body))
        return header + body
    }

    /// The frames before the first error.
    private static func decode(_ pieces: [ArraySlice<UInt8>]) -> [PeerFrame] {
        var decoder = FrameDecoder()
        var frames: [PeerFrame] = []
        do {
            for piece in pieces {
                decoder.feed(piece)
                while let frame = try decoder.next() { frames.append(frame) }
            }
        } catch {}
        return frames
    }
}

extension PeerFrame {
    fileprivate var encoded: [UInt8] {
        var bytes: [UInt8] = []
        encode(into: &bytes)
        return bytes
    }
}
