import Audio
import Glibc
import Testing

@Suite("Sound")
struct SoundTests {
    private func tone(_ hertz: Double, rate: Int) -> Sound {
        let samples = (0..<rate).map {
            Int16(10_000 * sin(2 * .pi * hertz * Double($0) / Double(rate)))
        }
        return Sound(rate: rate, samples: samples)
    }

    private func wav(
        _ data: [UInt8],
        rate: Int = 22_050,
        channels: Int = 1,
        bits: Int = 16,
        size: Int? = nil
    ) -> [UInt8] {
        func bytes(_ number: Int, _ count: Int) -> [UInt8] {
            (0..<count).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
        }
        let parts: [[UInt8]] = [
            Array("RIFF".utf8), bytes(0, 4), Array("WAVEfmt ".utf8), bytes(16, 4), bytes(1, 2),
            bytes(channels, 2), bytes(rate, 4), bytes(0, 6), bytes(bits, 2),
            Array("LIST".utf8), bytes(3, 4), bytes(0, 4),
            Array("data".utf8), bytes(size ?? data.count, 4), data,
        ]
        return Array(parts.joined())
    }

    @Test(
        "a WAV file is read, also if a pipe has left its size open",
        arguments: [4, 0, 0x7fff_f000]
    )
    func reading(size: Int) {
        let sound = Sound(wav: wav([1, 0, 0xfe, 0xff], size: size))
        #expect(sound == Sound(rate: 22_050, samples: [1, -2]))
        #expect(sound?.rawBytes == [1, 0, 0xfe, 0xff])
    }

    @Test("another format is refused, and so is a file that is cut short")
    func refusals() {
        let data: [UInt8] = [1, 0, 2, 0]
        let others = [
            wav(data, channels: 2), wav(data, bits: 8), wav(data, rate: 0), wav(data, rate: 96_000),
            Array("some text".utf8),
        ]
        let whole = wav(data)
        for bytes in others + whole.indices.map({ Array(whole[..<$0]) }) {
            #expect(Sound(wav: bytes) == nil)
        }
    }

    @Test(
        "the telephone band keeps its pitch and level, and higher tones do not fold into it",
        arguments: [11_025, 16_000, 22_050, 24_000, 44_100, 48_000]
    )
    func resampling(rate: Int) {
        for hertz in [300.0, 1000, 3000] {
            let pairs = zip(
                tone(hertz, rate: rate).forTelephone().samples,
                tone(hertz, rate: 8000).samples
            )
            let errors = pairs.map { abs(Int($0) - Int($1)) }
            #expect(
                errors.count == 8000 && errors[40..<7960].allSatisfy { $0 < 200 },
                "\(hertz) Hz"
            )
        }
        let folded = tone(5000, rate: rate).forTelephone().samples[40..<7960]
        #expect(folded.allSatisfy { $0.magnitude < 100 })
    }

    @Test("silence is cut at the ends only")
    func trimming() {
        let silence = [Int16](repeating: 20, count: 800)
        let sound = Sound(rate: 8000, samples: silence + [.min] + silence + [900] + silence)
        #expect(sound.trimmed().samples.count == 160 + 802 + 160)
        #expect(Sound(rate: 8000, samples: silence).trimmed().samples.isEmpty)
    }
}
