@testable import TestSupport
import FoundationEssentials
import Glibc
import Testing

extension ClusterTests {
    @Suite("regions")
    struct Regions {
        private func withDirectory(_ body: (String) throws -> Void) throws {
            let path =
                FileManager.default.temporaryDirectory.path + "/regions-test-\(UUID().uuidString)"
            try FileManager.default.createDirectory(
                atPath: path,
                withIntermediateDirectories: true
            )
            defer { try? FileManager.default.removeItem(atPath: path) }
            try body(path)
        }

        private func start(_ words: [String], in directory: String) throws -> Child {
            try Child(
                ["regions", "--data", directory + "/nodes"] + words,
                output: directory + "/output",
                errors: directory + "/errors"
            )
        }

        private func left(in directory: String) -> [String] {
            (try? FileManager.default.contentsOfDirectory(atPath: directory + "/nodes")) ?? []
        }

        /// Nodes whose command line names a directory.
        private func processes(of directory: String) throws -> [String] {
            try FileManager.default.contentsOfDirectory(atPath: "/proc").filter { entry in
                guard Int32(entry) != nil,
                    let data = FileManager.default.contents(atPath: "/proc/\(entry)/cmdline")
                else { return false }
                let words = String(decoding: data, as: UTF8.self)
                return words.contains(directory + "/nodes") && !words.contains("--data")
            }
        }

        private struct Document: Decodable {
            struct Times: Decodable {
                var count: Int
                var p50_ms: Double
            }
            struct Plain: Decodable {
                var expected_ms: Double
                var decided: Times
            }
            struct Region: Decodable {
                var region: String
                var bound_ms: Double
                var decided: Times
                var repeated: Times
                var plain: Plain
            }
            var leader: Int
            var best_leader: Int
            var regions: [Region]
            var idle_repeats: Times
            var wrong: Int
        }

        @Test("a short run gives each region its bound, and plain forwarding takes longer")
        func short() throws {
            try withDirectory { directory in
                let run = try start(
                    [
                        "--matrix", "80-150-220", "--seconds", "2", "--warmup", "1", "--rate", "8",
                        "--json", "--report", directory + "/report",
                    ],
                    in: directory
                )
                let status = try run.exitStatus(within: .seconds(100))
                // On a busy machine a target may be missed; what may not is below.
                #expect(status == 0 || status == 1, "\(run.output)\n\(run.errors)")
                let document = try JSONDecoder().decode(
                    Document.self,
                    from: Data(run.output.utf8)
                )
                #expect(document.wrong == 0, "\(run.output)")
                #expect(document.idle_repeats.count > 5)
                #expect(document.leader == 1 && document.best_leader == 1)
                #expect(document.regions.map(\.bound_ms) == [80, 80, 150])
                for region in document.regions {
                    #expect(region.decided.count > 5, "\(region)")
                    #expect(region.decided.p50_ms >= region.bound_ms, "\(region)")
                    #expect(region.plain.decided.p50_ms >= region.plain.expected_ms, "\(region)")
                    #expect(region.repeated.p50_ms < region.bound_ms / 2, "\(region)")
                }
                // A round trip to the leader's nearest is saved, here 80 ms.
                for region in document.regions.dropFirst() {
                    #expect(
                        region.decided.p50_ms + 40 < region.plain.decided.p50_ms,
                        "\(region)"
                    )
                }
                let page = try String(
                    decoding: Data(contentsOf: URL(filePath: directory + "/report")),
                    as: UTF8.self
                )
                #expect(page.contains("80-150-220") && page.contains("<svg"))
                #expect(left(in: directory) == [])
                #expect(try processes(of: directory) == [])
            }
        }

        @Test("--capacity plays whole verifications at one rate, and plots them")
        func capacity() throws {
            struct Report: Decodable {
                struct Step: Decodable { var calls: Int, delivery_p99_ms: Int? }
                var verifications_per_second, wrong: Int
                var steps: [Step]
            }
            try withDirectory { directory in
                let run = try start(
                    [
                        "--capacity", "--rate", "9", "--seconds", "1", "--warmup", "0",
                        "--service-ms", "0", "--json", "--report", directory + "/report",
                    ],
                    in: directory
                )
                #expect(try run.exitStatus(within: .seconds(100)) == 0, "\(run.errors)")
                let report = try JSONDecoder().decode(Report.self, from: Data(run.output.utf8))
                #expect(report.wrong == 0 && report.steps.map(\.calls) == [9], "\(run.output)")
                #expect(report.steps.first?.delivery_p99_ms != nil, "\(run.output)")
                let page = try String(contentsOfFile: directory + "/report", encoding: .utf8)
                #expect(page.contains("<circle"))
                #expect(left(in: directory) == [])
                #expect(try processes(of: directory) == [])
            }
        }

        @Test("interrupted, it leaves no process and no file", arguments: [SIGINT, SIGTERM])
        func interrupted(signal: Int32) throws {
            try withDirectory { directory in
                let run = try start(["--seconds", "100"], in: directory)
                try eventually("the load goes on", within: .seconds(60)) {
                    guard run.isRunning else { throw Child.Failure(description: run.errors) }
                    return run.errors.contains("s of load")
                }
                run.send(signal)
                #expect(try run.exitStatus(within: .seconds(30)) == 1, "\(run.errors)")
                #expect(run.errors.contains("stopped before the run finished"), "\(run.errors)")
                #expect(left(in: directory) == [])
                #expect(try processes(of: directory) == [])
            }
        }

        @Test("what it is told wrongly it refuses with status 2, and leaves nothing")
        func usage() throws {
            try withDirectory { directory in
                for words in [
                    ["--nodes", "4"], ["--matrix", "/no/such/file"], ["--leader", "atlantis"],
                    ["--nodes", "5", "--matrix", "80-150-220"], ["--service-ms", "0"],
                    ["--capacity", "--calls"],
                ] {
                    let run = try start(words, in: directory)
                    #expect(try run.exitStatus() == 2, "\(words): \(run.errors)")
                    #expect(left(in: directory) == [])
                }
            }
        }
    }
}
