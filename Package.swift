// swift-tools-version: 6.3
import PackageDescription

// The rooms and their import rules are held here: a target sees only what it lists. See
// docs/internals/architecture.md for what lives where. No package dependency, by rule.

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

func room(
    _ name: String,
    _ dependencies: [Target.Dependency] = [],
    flags: [SwiftSetting] = inlinable
)
    -> Target
{
    .target(name: name, dependencies: dependencies, swiftSettings: strict + flags)
}

func tests(of name: String, _ dependencies: [Target.Dependency], resources: [Resource]? = nil)
    -> Target
{
    .testTarget(
        name: "\(name)Tests",
        dependencies: dependencies,
        resources: resources,
        // Tests/run builds in release. Optimising the tests themselves costs more time than it saves.
        swiftSettings: strict + unoptimized
    )
}

let package = Package(
    name: "verdict",
    products: [.executable(name: "verdict", targets: ["verdict"])],
    targets: [
        // C: what Swift does not show of the system, of its libraries and of processors.
        .target(name: "CLinux"),
        .target(name: "CCRC32C"),
        .systemLibrary(
            name: "COpenSSL",
            pkgConfig: "openssl",
            providers: [.apt(["libssl-dev"])]
        ),
        .systemLibrary(name: "CLibSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),

        // Pure: no clock, file, socket, thread or global randomness.
        room("Text"),
        room("Digest", ["COpenSSL", "CCRC32C", "Text"]),
        room("Raft", ["Text"]),
        room("Verification", ["Digest", "Text"]),
        room("HTTP", ["Digest", "Text"]),
        room("Audio", flags: []),
        room("Providers", ["Verification", "HTTP", "Digest", "Text"]),
        room("Chaos", flags: unoptimized),
        room("Findings", flags: []),

        // Wiring: still sans-I/O.
        room("Journal", ["Raft", "Digest", "Text"]),
        room("Store", ["Raft", "Verification", "Journal", "Digest", "Text"]),
        room("Replica", ["Raft", "Verification", "Journal", "Store", "Digest", "Text"]),
        room("Requests", ["Raft", "Verification", "Replica", "Providers", "HTTP", "Digest"]),
        room("Backup", ["Raft", "Verification", "Journal", "Store", "Digest", "Text"]),
        room(
            "Explorer",
            ["Requests", "Providers", "Verification", "HTTP", "Digest"],
            flags: []
        ),

        .target(
            name: "Simulator",
            dependencies: [
                "Replica", "Requests", "Backup", "Raft", "Verification", "Journal", "Store",
                "Digest",
            ],
            swiftSettings: strict + unchecked
        ),

        // The commit in `verdict --version`. SwiftPM notices an edit of the plugin only once this file changes.
        .plugin(
            name: "StampCommit",
            capability: .buildTool(),
            path: "Sources/StampCommit",
            exclude: ["stamp.sh"]
        ),
        .target(
            name: "BuildInfo",
            // Optimisation would inline the commit into importers, and each commit would rebuild them.
            swiftSettings: strict + unoptimized,
            plugins: ["StampCommit"]
        ),

        // The browser console's pages, embedded in the binary.
        .plugin(
            name: "EmbedConsole",
            capability: .buildTool(),
            path: "Sources/EmbedConsole",
            exclude: ["embed.sh"]
        ),
        .target(
            name: "Console",
            exclude: ["web"],
            swiftSettings: strict,
            plugins: ["EmbedConsole"]
        ),

        // Effects.
        room("TLS", ["CLibSSL", "Text"]),
        room("Reactor", ["CLinux", "Journal", "TLS", "Text"], flags: inlinable + unchecked),
        room(
            "Configuration",
            ["Raft", "Verification", "Digest", "HTTP", "Providers", "Reactor", "TLS"]
        ),
        // It has no I/O, and uses only the values that Configuration has read.
        room(
            "API",
            [
                "Configuration", "Raft", "Verification", "Replica", "Requests", "Providers", "HTTP",
                "Digest", "Journal", "Text",
            ],
            flags: inlinable + unchecked
        ),
        room(
            "Server",
            [
                "API", "Configuration", "Raft", "Verification", "Journal", "Store", "Replica",
                "Digest",
                "HTTP",
                "Providers", "Reactor", "Requests", "TLS", "Console", "Findings", "Text",
            ],
            flags: unchecked
        ),

        // The command line.
        room(
            "Client",
            [
                "Configuration", "Verification", "Digest", "HTTP", "Providers", "Reactor", "TLS",
                "CLinux", "Findings", "Text",
            ],
            flags: unoptimized
        ),
        // Optimised, because `verdict agi` serves real callers.
        room(
            "Calls",
            [
                "Client", "Configuration", "Verification", "Digest", "HTTP", "Providers", "Reactor",
                "Audio", "Text",
            ],
            flags: []
        ),
        room(
            "CLI",
            [
                "Client", "Configuration", "Backup", "Raft", "Verification", "Journal", "Store",
                "Digest", "HTTP", "Providers", "Reactor", "TLS", "CLinux", "Calls", "Findings",
                "Text",
            ],
            flags: unoptimized
        ),
        room(
            "Harness",
            [
                "CLI", "Calls", "Client", "Configuration", "Chaos", "Backup",
                "Replica", "Raft", "Verification", "Journal", "Store", "Digest", "HTTP",
                "Providers", "Reactor", "TLS",
            ],
            flags: []
        ),
        // Apart from Harness, so that the two slowest modules compile at the same time.
        room("SimulatorCommands", ["CLI", "Client", "Simulator", "Explorer"], flags: unoptimized),
        room(
            "Program",
            [
                "Server", "CLI", "Harness", "SimulatorCommands", "Client", "Configuration",
                "BuildInfo", "API", "Digest",
            ],
            flags: unoptimized
        ),
        // Only this link is static, so the tests share its objects. Swift Testing has no static library,
        // and a test target that depended on this one would inherit the flag.
        .executableTarget(
            name: "verdict",
            dependencies: ["Program", "Client"],
            swiftSettings: strict + unoptimized + [
                // Makes its object name the libraries that the static Foundation needs.
                .unsafeFlags(["-static-stdlib"], .when(configuration: .release))
            ],
            linkerSettings: [.unsafeFlags(["-static-stdlib"], .when(configuration: .release))]
        ),

        // Shared by test targets, which import it with @testable.
        .testTarget(
            name: "TestSupport",
            dependencies: [
                "Configuration", "Replica", "Raft", "Verification", "Journal", "Store", "Digest",
                "HTTP", "Providers",
            ],
            swiftSettings: strict + unoptimized + [.unsafeFlags(["-enable-testing"])]
        ),
        tests(of: "Text", ["Text"]),
        tests(of: "Digest", ["Digest"]),
        tests(of: "Raft", ["Raft"]),
        tests(of: "Verification", ["Verification", "Digest", "TestSupport"]),
        tests(of: "HTTP", ["HTTP"]),
        tests(of: "Audio", ["Audio"]),
        tests(
            of: "Providers",
            ["Providers", "Verification", "HTTP", "Digest"],
            resources: [.copy("Vectors")]
        ),
        tests(
            of: "Journal",
            ["Journal", "Raft", "Digest", "TestSupport"],
            resources: [.copy("Fixtures")]
        ),
        tests(of: "Store", ["Store", "Raft", "Verification", "Journal", "TestSupport"]),
        tests(
            of: "Replica",
            [
                "Replica", "Requests", "Backup", "Raft", "Verification", "Journal", "Store",
                "Digest", "TestSupport",
            ]
        ),
        tests(
            of: "Backup",
            [
                "TestSupport", "Backup", "Replica", "Raft", "Verification", "Journal", "Store",
                "Digest",
            ],
            resources: [.copy("Fixtures")]
        ),
        tests(of: "Simulator", ["Simulator"]),
        tests(of: "Explorer", ["Explorer", "Verification"]),
        tests(of: "Chaos", ["Chaos"]),
        tests(of: "Findings", ["Findings"]),
        tests(of: "TLS", ["TLS"]),
        tests(of: "Reactor", ["Reactor", "CLinux", "Journal", "Raft"]),
        tests(
            of: "Configuration",
            [
                "Configuration", "HTTP", "Providers", "Raft", "Requests", "Verification",
                "TestSupport",
            ]
        ),
        tests(
            of: "API",
            [
                "API", "Client", "Configuration", "Digest", "HTTP", "Providers", "Raft", "Replica",
                "Requests", "Verification", "TestSupport",
            ]
        ),
        tests(
            of: "Server",
            [
                "API", "TestSupport", "Server", "Configuration", "HTTP", "Providers", "Raft",
                "Requests", "Verification", "Findings",
            ]
        ),

        // `Tests/fuzz` links these targets with libFuzzer; the tests replay their seeds and saved inputs.
        tests(
            of: "Fuzz",
            [
                "API", "Backup", "Digest", "HTTP", "Journal", "Providers", "Raft", "Replica",
                "Store", "Text", "Verification",
            ],
            resources: [.copy("Inputs")]
        ),

        // Real processes of the command, whole clusters of them.
        tests(
            of: "Cluster",
            [
                "Server", "Configuration", "HTTP", "Providers", "Digest", "Reactor",
                "TLS", "Raft", "Replica", "API", "TestSupport",
            ],
            resources: [.copy("Fixtures")]
        ),

        // This repository's own rules, and the commands of its README against the built command.
        tests(of: "Repository", []),
        tests(
            of: "Command",
            [
                "Program", "API", "CLI", "Calls", "Client", "Harness", "Server", "Configuration",
                "HTTP",
                "Providers", "Verification", "Replica", "Simulator", "SimulatorCommands",
                "TLS", "Findings",
            ]
        ),
    ]
)
