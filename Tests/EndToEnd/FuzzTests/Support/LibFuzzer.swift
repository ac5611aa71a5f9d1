// The functions that libFuzzer calls. Only `Tests/fuzz` compiles them.
#if LIBFUZZER
import Foundation

/// The target that the variable `FUZZ_TARGET` names.
private struct Session {
    // libFuzzer calls from one thread.
    nonisolated(unsafe) static let current = orCrash(Session.init)

    let target: any FuzzTarget
    let seeds: [[UInt8]]
    let mutator: Mutator

    /// Writes the seeds and the dictionary into `FUZZ_FOLDER`, before libFuzzer reads them.
    private init() throws {
        let environment = ProcessInfo.processInfo.environment
        let type = try FuzzTargets.named(environment["FUZZ_TARGET"] ?? "")
        let dictionary = try WordList(for: type)
        target = try type.init()
        seeds = try target.seeds()
        mutator = Mutator(dictionary: dictionary)
        guard let folder = environment["FUZZ_FOLDER"] else { return }
        try Data(dictionary.file).write(to: URL(filePath: "\(folder)/dictionary"))
        for (number, seed) in (try seeds + SavedInputs.read(type.name)).enumerated() {
            try Data(seed).write(to: URL(filePath: "\(folder)/seeds/\(number)"))
        }
    }
}

/// SplitMix64, so that libFuzzer's seed decides each mutation.
private struct Generator: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9e37_79b9_7f4a_7c15
        var mixed = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
        return mixed ^ mixed >> 31
    }
}

/// libFuzzer keeps an input only if the process crashes.
private func orCrash<Value>(_ body: () throws -> Value) -> Value {
    do { return try body() } catch { fatalError("\(error)") }
}

@_silgen_name("LLVMFuzzerMutate")
private func mutateAsUsual(_ data: UnsafeMutablePointer<UInt8>, _ size: Int, _ limit: Int) -> Int

@_cdecl("LLVMFuzzerInitialize")
package func initialize(_: UnsafeRawPointer, _: UnsafeRawPointer) -> CInt {
    _ = Session.current
    return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
package func test(_ data: UnsafePointer<UInt8>, _ size: Int) -> CInt {
    let input = Array(UnsafeBufferPointer(start: data, count: size))
    _ = orCrash { try Session.current.target.run(input) }
    return 0
}

@_cdecl("LLVMFuzzerCustomMutator")
package func mutate(
    _ data: UnsafeMutablePointer<UInt8>,
    _ size: Int,
    _ limit: Int,
    _ seed: CUnsignedInt
) -> Int {
    var random = Generator(state: UInt64(seed))
    guard size > 0, Bool.random(using: &random) else { return mutateAsUsual(data, size, limit) }
    var bytes = Array(UnsafeBufferPointer(start: data, count: size))
    // Most inputs that libFuzzer keeps are refused early, so half of these changes begin with a valid one.
    if Bool.random(using: &random) {
        bytes = Session.current.seeds.randomElement(using: &random) ?? bytes
    }
    Session.current.mutator.mutate(&bytes, using: &random)
    let count = min(bytes.count, limit)
    data.update(from: bytes, count: count)
    return count
}
#endif
