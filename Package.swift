// swift-tools-version: 6.3
import PackageDescription

// A target sees only the modules that it lists. Sources/README.md says what lives where, and what may import what.
// No package dependency, by rule.

// Another compiler has other warnings, which must not stop a user's build.
#if compiler(>=6.3.1) && compiler(<6.3.2)
let warnings = WarningLevel.error
#else
let warnings = WarningLevel.warning
#endif

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .treatAllWarnings(as: warnings),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// For modules whose functions lie on other modules' hot paths.
let inlinable: [SwiftSetting] = [
    .unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))
]

/// For modules whose state lives in classes.
///
/// The debug build, whose tests `Tests/soak` runs, still checks exclusive access.
let unchecked: [SwiftSetting] = [
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))
]

/// For code whose speed does not matter: optimisation is most of a build's time.
///
/// A separate job for the module file would check the types and expand the macros a second time.
let unoptimized: [SwiftSetting] = [
    .unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))
]

/// For clients: unoptimised code is twice as large, and `cluster/package` limits the binary's size.
let small: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]

/// The folders of `Sources` and `Tests`; only tests are end-to-end.
enum Layer: String {
    case base = "Base"
    case domain = "Domain"
    case replication = "Replication"
    case node = "Node"
    case runtime = "Runtime"
    case commands = "Commands"
    case testbed = "Testbed"
    case main = "Main"
    case endToEnd = "EndToEnd"

    func path(of module: String) -> String { "Sources/\(rawValue)/\(module)" }
}

func module(
    _ name: String,
    in layer: Layer,
    _ imports: [Target.Dependency] = [],
    flags: [SwiftSetting] = inlinable
) -> Target {
    .target(
        name: name,
        dependencies: imports,
        path: layer.path(of: name),
        swiftSettings: strict + flags
    )
}

/// C: what Swift does not show of the system and of processors.
func cModule(_ name: String, in layer: Layer) -> Target {
    .target(name: name, path: layer.path(of: name))
}

func openSSLModule(_ name: String, in layer: Layer) -> Target {
    .systemLibrary(
        name: name,
        path: layer.path(of: name),
        pkgConfig: "openssl",
        providers: [.apt(["libssl-dev"])]
    )
}

/// SwiftPM notices an edit of a plugin only once this file changes.
func plugin(_ name: String, in layer: Layer, script: String) -> Target {
    .plugin(name: name, capability: .buildTool(), path: layer.path(of: name), exclude: [script])
}

/// Only these links are static, so the tests share their objects.
///
/// Swift Testing has no static library, and a test target that depended on a program would inherit the flag.
func program(_ name: String, _ imports: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name,
        dependencies: imports,
        path: Layer.main.path(of: name),
        swiftSettings: strict + unoptimized + [
            // Makes its object name the libraries that the static Foundation needs.
            .unsafeFlags(["-static-stdlib"], .when(configuration: .release))
        ],
        linkerSettings: [
            .unsafeFlags(["-static-stdlib"], .when(configuration: .release)),
            // Exported names would survive `strip`. A backtrace takes its names from the unstripped binary.
            .unsafeFlags(["-Xlinker", "--no-export-dynamic"], .when(configuration: .release)),
        ]
    )
}

func tests(
    of name: String,
    in layer: Layer,
    _ imports: [Target.Dependency],
    resources: [Resource]? = nil
) -> Target {
    .testTarget(
        name: "\(name)Tests",
        dependencies: imports,
        path: "Tests/\(layer.rawValue)/\(name)Tests",
        resources: resources,
        // Tests/run builds in release. Optimising the tests themselves costs more time than it saves.
        swiftSettings: strict + unoptimized
    )
}

/// Helpers that test targets import with @testable.
///
/// They are optimised, because tests in virtual time would otherwise spend most of theirs in them.
func testHelpers(_ name: String, _ imports: [Target.Dependency]) -> Target {
    .testTarget(
        name: name,
        dependencies: imports,
        swiftSettings: strict + unchecked + [.unsafeFlags(["-enable-testing"])]
    )
}

// The first four layers perform no I/O: no clock, file, socket, thread or global randomness.
let base: [Target] = [
    cModule("CCRC32C", in: .base),
    openSSLModule("COpenSSL", in: .base),
    module("Text", in: .base),
    module("Digest", in: .base, ["COpenSSL", "CCRC32C", "Text"]),
    module("HTTP", in: .base, ["Digest", "Text"]),
    module("Audio", in: .base, flags: []),
    module("Pseudorandom", in: .base, flags: []),
]

let domain: [Target] = [
    module("Verification", in: .domain, ["Digest", "Text"]),
    module("Providers", in: .domain, ["Verification", "HTTP", "Digest", "Text"]),
]

let replication: [Target] = [
    module("Raft", in: .replication, ["Text"]),
    module("Journal", in: .replication, ["Raft", "Digest", "Text"]),
    module("Store", in: .replication, ["Raft", "Verification", "Journal", "Digest", "Text"]),
    module(
        "Replica",
        in: .replication,
        ["Raft", "Verification", "Journal", "Store", "Digest", "Text"]
    ),
    module(
        "Backup",
        in: .replication,
        ["Raft", "Verification", "Journal", "Store", "Digest", "Text"]
    ),
]

let node: [Target] = [
    module(
        "Configuration",
        in: .node,
        ["Raft", "Verification", "Digest", "HTTP", "Providers"]
    ),
    module(
        "Telemetry",
        in: .node,
        ["Configuration", "Raft", "Verification", "HTTP", "Text"],
        flags: inlinable + unchecked
    ),
    module("Findings", in: .node, flags: []),
    module(
        "Requests",
        in: .node,
        ["Raft", "Verification", "Replica", "Providers", "HTTP", "Digest"]
    ),
    module(
        "API",
        in: .node,
        [
            "Configuration", "Raft", "Verification", "Replica", "Requests", "Providers", "HTTP",
            "Digest", "Journal", "Text", "Telemetry",
        ],
        flags: inlinable + unchecked
    ),
    module(
        "Outbound",
        in: .node,
        [
            "Configuration", "Telemetry", "Raft", "Verification", "Replica", "Requests",
            "Providers", "HTTP", "Digest", "Text",
        ],
        flags: inlinable + unchecked
    ),
    module(
        "NodeCore",
        in: .node,
        [
            "API", "Outbound", "Configuration", "Telemetry", "Raft", "Verification", "Replica",
            "Requests", "Providers", "HTTP", "Findings", "Digest", "Journal", "Store",
        ],
        flags: inlinable + unchecked
    ),
]

let runtime: [Target] = [
    cModule("CLinux", in: .runtime),
    openSSLModule("CLibSSL", in: .runtime),
    module("TLS", in: .runtime, ["CLibSSL", "Text"]),
    module(
        "Reactor",
        in: .runtime,
        ["CLinux", "Journal", "TLS", "Text"],
        flags: inlinable + unchecked
    ),
    module(
        "ConfigurationIO",
        in: .runtime,
        ["Configuration", "Raft", "Verification", "HTTP", "Reactor", "TLS"]
    ),
    // The browser console's pages, embedded in the binary.
    plugin("EmbedConsole", in: .runtime, script: "embed.sh"),
    .target(
        name: "Console",
        path: Layer.runtime.path(of: "Console"),
        exclude: ["web"],
        swiftSettings: strict,
        plugins: ["EmbedConsole"]
    ),
    module(
        "Server",
        in: .runtime,
        [
            "API", "Configuration", "Raft", "Verification", "Journal", "Store", "Replica", "Digest",
            "HTTP", "Providers", "Reactor", "Requests", "TLS", "Console", "Findings", "Text",
            "ConfigurationIO", "Telemetry", "Outbound", "NodeCore",
        ],
        flags: unchecked
    ),
]

let commands: [Target] = [
    module(
        "Client",
        in: .commands,
        [
            "Configuration", "Digest", "HTTP", "Reactor", "TLS", "CLinux", "Findings", "Text",
            "ConfigurationIO",
        ],
        flags: small
    ),
    // Optimised, because a relay must add no delay of its own.
    module("Relays", in: .commands, ["Reactor"], flags: []),
    // Optimised, because `verdict agi` serves real callers.
    module(
        "CallPlayback",
        in: .commands,
        [
            "Client", "Configuration", "Verification", "Digest", "HTTP", "Providers", "Reactor",
            "Audio", "Text",
        ],
        flags: small
    ),
    module(
        "CLI",
        in: .commands,
        [
            "Client", "Configuration", "Backup", "Raft", "Verification", "Journal", "Store",
            "Digest", "HTTP", "Providers", "Reactor", "TLS", "CLinux", "CallPlayback", "Findings",
            "Text", "ConfigurationIO", "Pseudorandom", "Relays",
        ],
        flags: unoptimized
    ),
]

let testbed: [Target] = [
    module(
        "Simulator",
        in: .testbed,
        [
            "Replica", "Requests", "Backup", "Raft", "Verification", "Journal", "Store", "Digest",
            "Outbound", "Providers",
        ],
        flags: unchecked
    ),
    module(
        "Explorer",
        in: .testbed,
        ["Requests", "Providers", "Verification", "HTTP", "Digest"],
        flags: []
    ),
    // Apart from the other commands, so that the slow Simulator compiles at the same time as they do.
    module(
        "SimulatorCommands",
        in: .testbed,
        ["CLI", "Client", "Simulator", "Explorer"],
        flags: unoptimized
    ),
    module("Chaos", in: .testbed, ["Pseudorandom"], flags: unoptimized),
    module(
        "Harness",
        in: .testbed,
        [
            "CLI", "CallPlayback", "Client", "Configuration", "Chaos", "Verification", "Digest",
            "HTTP", "Providers", "Reactor", "ConfigurationIO", "Pseudorandom", "Relays",
        ],
        flags: []
    ),
    module(
        "ChaosRunner",
        in: .testbed,
        [
            "Harness", "CLI", "CallPlayback", "Client", "Chaos", "Verification", "Digest", "HTTP",
            "Providers", "Reactor", "Pseudorandom", "Relays", "Configuration", "ConfigurationIO",
        ],
        flags: unoptimized
    ),
    module(
        "Benchmarks",
        in: .testbed,
        [
            "Harness", "CLI", "CallPlayback", "Client", "Configuration", "Chaos", "Backup",
            "Replica", "Raft", "Verification", "Journal", "Store", "Digest", "HTTP", "Providers",
            "Reactor", "TLS", "ConfigurationIO", "Pseudorandom", "Relays",
        ],
        flags: []
    ),
]

let main: [Target] = [
    // The commit in `verdict --version`.
    plugin("StampCommit", in: .main, script: "stamp.sh"),
    .target(
        name: "BuildInfo",
        path: Layer.main.path(of: "BuildInfo"),
        // Optimisation would inline the commit into importers, and each commit would rebuild them.
        swiftSettings: strict + unoptimized,
        plugins: ["StampCommit"]
    ),
    module(
        "Program",
        in: .main,
        [
            "Server", "CLI", "Client", "Configuration", "BuildInfo", "API", "Digest",
            "ConfigurationIO",
        ],
        flags: unoptimized
    ),
    program("verdict", ["Program", "CLI"]),
    program(
        "verdict-testbed",
        ["CLI", "BuildInfo", "Replica", "ChaosRunner", "Benchmarks", "SimulatorCommands"]
    ),
]

let testTargets: [Target] = [
    testHelpers(
        "TestSupport",
        [
            "Requests", "Configuration", "Replica", "Raft", "Verification", "Journal", "Store",
            "Digest", "HTTP", "Providers",
        ]
    ),
    testHelpers(
        "VirtualNodes",
        [
            "TestSupport", "API", "Configuration", "HTTP", "NodeCore", "Outbound", "Providers",
            "Raft", "Replica", "Requests", "Telemetry", "Verification", "Journal", "Store",
        ]
    ),
    tests(of: "Text", in: .base, ["Text"]),
    tests(of: "Digest", in: .base, ["Digest"]),
    tests(of: "HTTP", in: .base, ["HTTP"]),
    tests(of: "Audio", in: .base, ["Audio"]),
    tests(
        of: "Verification",
        in: .domain,
        ["Verification", "Digest", "TestSupport"],
        resources: [.copy("Fixtures")]
    ),
    tests(
        of: "Providers",
        in: .domain,
        ["Providers", "Verification", "HTTP", "Digest"],
        resources: [.copy("Vectors")]
    ),
    tests(of: "Raft", in: .replication, ["Raft"]),
    tests(
        of: "Journal",
        in: .replication,
        ["Journal", "Raft", "Digest", "TestSupport"],
        resources: [.copy("Fixtures")]
    ),
    tests(
        of: "Store",
        in: .replication,
        ["Store", "Raft", "Verification", "Journal", "TestSupport"]
    ),
    tests(
        of: "Replica",
        in: .replication,
        [
            "Replica", "Requests", "Backup", "Raft", "Verification", "Journal", "Store", "Digest",
            "TestSupport", "Outbound",
        ]
    ),
    tests(
        of: "Backup",
        in: .replication,
        ["TestSupport", "Backup", "Replica", "Raft", "Verification", "Journal", "Store", "Digest"],
        resources: [.copy("Fixtures")]
    ),
    tests(
        of: "Configuration",
        in: .node,
        [
            "Configuration", "HTTP", "Providers", "Raft", "Requests", "Verification", "TestSupport",
            "ConfigurationIO",
        ]
    ),
    tests(of: "Findings", in: .node, ["Findings"]),
    tests(
        of: "API",
        in: .node,
        [
            "API", "Client", "Configuration", "Digest", "HTTP", "Providers", "Raft", "Replica",
            "Requests", "Verification", "TestSupport", "Telemetry", "Outbound", "NodeCore",
            "Journal", "TLS", "CallPlayback", "Findings", "VirtualNodes",
        ]
    ),
    tests(
        of: "Outbound",
        in: .node,
        ["Outbound", "Providers", "Raft", "Replica", "Requests", "Verification", "TestSupport"]
    ),
    tests(of: "TLS", in: .runtime, ["TLS"]),
    tests(of: "Reactor", in: .runtime, ["Reactor", "CLinux", "Journal", "Raft"]),
    tests(
        of: "Server",
        in: .runtime,
        [
            "API", "TestSupport", "Server", "Configuration", "HTTP", "Providers", "Raft",
            "Requests", "Verification", "Findings", "Telemetry", "NodeCore",
        ]
    ),
    tests(
        of: "Command",
        in: .commands,
        [
            "Program", "API", "CLI", "CallPlayback", "Client", "Harness", "Server", "Configuration",
            "HTTP", "Providers", "Verification", "Replica", "Simulator", "SimulatorCommands", "TLS",
            "Findings", "ConfigurationIO", "Benchmarks", "CLinux", "ChaosRunner", "Chaos", "Relays",
        ]
    ),
    tests(of: "Simulator", in: .testbed, ["Simulator"]),
    tests(of: "Explorer", in: .testbed, ["Explorer", "Verification"]),
    tests(of: "Chaos", in: .testbed, ["Chaos", "Pseudorandom"]),
    // Real processes of the command, whole clusters of them.
    tests(
        of: "Cluster",
        in: .endToEnd,
        [
            "Server", "Configuration", "HTTP", "Providers", "Digest", "Reactor", "TLS", "Raft",
            "Replica", "TestSupport", "ConfigurationIO", "Outbound", "Journal",
        ],
        resources: [.copy("Fixtures")]
    ),
    // This repository's own rules, and the commands of its README against the built command.
    tests(of: "Repository", in: .endToEnd, []),
    // `Tests/fuzz` links these targets with libFuzzer; the tests replay their seeds and saved inputs.
    tests(
        of: "Fuzz",
        in: .endToEnd,
        [
            "API", "Backup", "Digest", "HTTP", "Journal", "Providers", "Raft", "Replica", "Store",
            "Text", "Verification", "Outbound", "Configuration",
        ],
        resources: [.copy("Inputs")]
    ),
]

let package = Package(
    name: "verdict",
    products: ["verdict", "verdict-testbed"].map { .executable(name: $0, targets: [$0]) },
    targets: [base, domain, replication, node, runtime, commands, testbed, main, testTargets]
        .flatMap { $0 }
)
