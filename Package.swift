// swift-tools-version: 6.2
import PackageDescription

// The public enums need `@nonexhaustive`.
#if compiler(<6.2.3)
    #error("swift-distributed-locks needs Swift 6.2.3 or later; see https://www.swift.org/install")
#endif

/// Set by `.ci/run` alone: a new warning of a newer compiler must not break a user's build.
let warningsAreErrors = Context.environment["DISTRIBUTED_LOCKS_WARNINGS_AS_ERRORS"] != nil

/// Set by the scripts of this project. It adds what needs Linux, servers, further packages or a long time.
let isCheck = Context.environment["DISTRIBUTED_LOCKS_CHECK"] != nil

/// Set by `scripts/test --core`. `swift test` builds every target, so this leaves out the stores on servers.
let isCoreOnly = Context.environment["DISTRIBUTED_LOCKS_CORE"] != nil

let warnings: [SwiftSetting] = warningsAreErrors ? [.treatAllWarnings(as: .error)] : []

/// One set of settings for every Swift target of the package.
let swiftSettings: [SwiftSetting] =
    warnings + [
        .swiftLanguageMode(.v6),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0335-existential-any.md
        .enableUpcomingFeature("ExistentialAny"),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0409-access-level-on-imports.md
        .enableUpcomingFeature("InternalImportsByDefault"),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0444-member-import-visibility.md
        .enableUpcomingFeature("MemberImportVisibility"),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0461-async-function-isolation.md
        .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0470-isolated-conformances.md
        .enableUpcomingFeature("InferIsolatedConformances"),
        // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0481-weak-let.md
        .enableUpcomingFeature("ImmutableWeakCaptures"),
    ]

// MARK: - Products of other packages

extension Target.Dependency {
    static func product(_ name: String, of package: String, traits: Set<String>? = nil) -> Self {
        .product(name: name, package: package, condition: traits.flatMap { .when(traits: $0) })
    }

    static var argumentParser: Self { product("ArgumentParser", of: "swift-argument-parser", traits: ["Command"]) }
    static var asn1: Self { network("SwiftASN1", of: "swift-asn1") }
    static var configuration: Self {
        product("Configuration", of: "swift-configuration", traits: isCheck ? nil : ["ConfigurationSupport"])
    }
    static var crypto: Self { product("Crypto", of: "swift-crypto", traits: ["Fingerprints"]) }
    static var deque: Self { product("DequeModule", of: "swift-collections") }
    static var heap: Self { product("HeapModule", of: "swift-collections") }
    static var histogram: Self { product("Histogram", of: "hdrhistogram-swift", traits: ["Command"]) }
    static var logging: Self { product("Logging", of: "swift-log") }
    static var metrics: Self { product("Metrics", of: "swift-metrics") }
    static var nioCore: Self { network("NIOCore") }
    static var nioEmbedded: Self { network("NIOEmbedded") }
    static var nioPosix: Self { network("NIOPosix") }
    static var nioSSL: Self { network("NIOSSL", of: "swift-nio-ssl") }
    static var nioTLS: Self { network("NIOTLS") }
    static var serviceContext: Self { product("ServiceContextModule", of: "swift-service-context") }
    static var serviceLifecycle: Self { product("ServiceLifecycle", of: "swift-service-lifecycle") }
    static var tracing: Self { product("Tracing", of: "swift-distributed-tracing") }

    /// Only the stores on servers need it.
    private static func network(_ name: String, of package: String = "swift-nio") -> Self {
        product(name, of: package, traits: ["Redis", "ZooKeeper", "Postgres", "Kubernetes"])
    }

    static func module(_ name: String, if trait: String) -> Self {
        .target(name: name, condition: .when(traits: [trait]))
    }
}

// MARK: - The libraries and the command

func module(_ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = []) -> Target {
    .target(name: name, dependencies: dependencies, exclude: exclude, swiftSettings: swiftSettings)
}

/// A target that does not compile without a trait, and names it in its one error.
func traitCheck(_ trait: String) -> Target {
    .target(
        name: "C\(trait)TraitCheck",
        path: "Sources/TraitChecks",
        sources: ["\(trait).c"],
        cSettings: [.define("TRAIT_IS_ENABLED", .when(traits: [trait]))]
    )
}

let traitChecks = ["Redis", "ZooKeeper", "Postgres", "Kubernetes", "Command"].map(traitCheck)

let modules: [Target] = [
    // The C library of the system; not a product.
    module("SystemCLibrary"),
    .target(name: "CDLockThreads"),
    module(
        "DistributedLocks",
        [
            "CDLockThreads", "SystemCLibrary", .deque, .heap, .logging, .metrics, .serviceContext, .serviceLifecycle,
            .tracing,
        ]
    ),
    module("DistributedLocksTesting", ["DistributedLocks", .heap]),
    // The record of what users of locks saw, and its checker; apart, since `dlock bench` has it, too.
    module("HistoryChecking", ["DistributedLocks"]),
    // What the wire drivers need beside SwiftNIO; not a product.
    module(
        "NetworkSupport",
        ["DistributedLocks", "SystemCLibrary", .asn1, .crypto, .logging, .nioCore, .nioPosix, .nioSSL, .nioTLS]
    ),
    // The Lua and the SQL as strings. SwiftPM's `embedInCode` writes array literals, which take seconds to compile.
    .target(name: "CRedisScripts"),
    .target(name: "CPostgresSchema"),
    module(
        "RedisLocks",
        [
            "CRedisScripts", "CRedisTraitCheck", "DistributedLocks", .module("NetworkSupport", if: "Redis"), .deque,
            .logging, .nioCore, .nioPosix, .nioSSL,
        ],
        exclude: ["Scripts/Lua"]
    ),
    module(
        "ZooKeeperLocks",
        [
            "CZooKeeperTraitCheck", "DistributedLocks", .module("NetworkSupport", if: "ZooKeeper"), .deque, .logging,
            .nioCore, .nioPosix, .nioSSL, .product("Crypto", of: "swift-crypto", traits: ["ZooKeeperSASL"]),
        ]
    ),
    module(
        "PostgresLocks",
        [
            "CPostgresSchema", "CPostgresTraitCheck", "DistributedLocks", "SystemCLibrary",
            .module("NetworkSupport", if: "Postgres"), .asn1, .deque, .logging, .nioCore,
            .product("Crypto", of: "swift-crypto", traits: ["Postgres"]),
            .product("_CryptoExtras", of: "swift-crypto", traits: ["Postgres"]),
        ],
        exclude: ["Schema/SQL"]
    ),
    module(
        "KubernetesLocks",
        [
            "CKubernetesTraitCheck", "DistributedLocks", "SystemCLibrary", .module("NetworkSupport", if: "Kubernetes"),
            .logging, .nioCore, .nioPosix, .product("NIOHTTP1", of: "swift-nio", traits: ["Kubernetes"]),
        ]
    ),
    // All stores of this package behind one URL: for programs that are configured by it.
    module(
        "LockStores",
        [
            "DistributedLocks", "SystemCLibrary", .configuration, .logging, .nioCore,
            .module("KubernetesLocks", if: "Kubernetes"), .module("PostgresLocks", if: "Postgres"),
            .module("RedisLocks", if: "Redis"), .module("ZooKeeperLocks", if: "ZooKeeper"),
        ]
    ),
    .target(name: "CDLockChild"),
    .target(name: "CDLockExecutor"),
    module(
        "DLockCommands",
        [
            "CCommandTraitCheck", "CDLockChild", "CDLockExecutor", "DistributedLocks", "HistoryChecking", "LockStores",
            "SystemCLibrary", .module("PostgresLocks", if: "Postgres"), .argumentParser, .histogram, .logging,
        ]
    ),
    .executableTarget(name: "dlock", dependencies: ["DLockCommands"], swiftSettings: swiftSettings),
    // Not a product: to read, and for the tests to run.
    .target(
        name: "Examples",
        dependencies: ["DistributedLocks"],
        path: "Examples",
        exclude: [
            "OrderServer", "README.md", "ci", "crontab", "deno", "kubernetes", "pipeline.sh", "prometheus", "python",
            "systemd",
        ],
        swiftSettings: swiftSettings
    ),
]

// MARK: - Tests

/// A test target in a folder of `Tests`. `scripts/test` finds it there, so it needs no other entry.
func tests(
    _ path: String,
    _ dependencies: [Target.Dependency],
    exclude: [String] = [],
    corpus: String? = nil,
    settings: [SwiftSetting] = swiftSettings
) -> Target {
    .testTarget(
        name: String(path.drop { $0 != "/" }.dropFirst()),
        dependencies: dependencies,
        path: "Tests/\(path)",
        exclude: exclude,
        resources: corpus.map { [.copy($0)] },
        swiftSettings: settings
    )
}

/// A target of `swift test`. Each names `COneThread`, since Swift Build makes a program of each target.
func portable(
    _ name: String,
    _ dependencies: [Target.Dependency],
    exclude: [String] = [],
    corpus: String? = nil,
    settings: [SwiftSetting] = swiftSettings
) -> Target {
    tests("Portable/\(name)", dependencies + ["COneThread"], exclude: exclude, corpus: corpus, settings: settings)
}

/// The tests of the core, of files and of the command. They need no SwiftNIO.
let coreTests: [Target] = [
    // Without the settings of this package, as in most others.
    portable("DefaultSettingsTests", ["DistributedLocks"], settings: warnings),
    portable("DistributedLocksTestingTests", ["TestSupport"]),
    portable(
        "DistributedLocksTests",
        [
            "DistributedLocks", "DistributedLocksTesting", "Examples", "TestSupport",
            .product("InMemoryLogging", of: "swift-log"),
            .product("InMemoryTracing", of: "swift-distributed-tracing"),
            .product("MetricsTestKit", of: "swift-metrics"),
            .product("ServiceLifecycleTestKit", of: "swift-service-lifecycle"),
        ]
    ),
    portable("DLockCommandsTests", ["DLockCommands", "TestSupport"]),
    portable("FileLocksTests", ["TestSupport"]),

    // Shared code is a test target too: `swift build` leaves it out, and it can use `@testable`.
    tests(
        "Support/TestSupport",
        ["DistributedLocks", "DistributedLocksTesting", "HistoryChecking", "Workload", .logging]
    ),
    // Runs all tasks on one thread, for the tests with a manual clock.
    .target(
        name: "COneThread",
        path: "Tests/Support/COneThread",
        cSettings: isCheck ? [] : [.define("ALWAYS_ONE_THREAD")]
    ),
    // Random calls of the whole API. Not a test target, since StoreProbe runs it too.
    .target(
        name: "Workload",
        dependencies: [
            "DistributedLocks", "DistributedLocksTesting",
            .product("ServiceLifecycleTestKit", of: "swift-service-lifecycle"),
        ],
        path: "Tests/Support/Workload",
        swiftSettings: swiftSettings
    ),
]

/// The rest of `swift test`: the stores on servers, without a server. It needs only Swift, on Linux or macOS.
let serverStoreTests: [Target] = [
    // What reads untrusted input, with what has to hold for any bytes, and a corpus of such bytes.
    // `scripts/fuzz` links its dependencies, so it goes without `COneThread`.
    tests(
        "Portable/FuzzTests",
        [
            "DLockCommands", "DistributedLocks", "DistributedLocksTesting", "KubernetesLocks", "LockStores",
            "NetworkSupport", "PostgresLocks", "RedisLocks", "SystemCLibrary", "ZooKeeperLocks", .nioCore, .nioSSL,
        ],
        exclude: ["Fuzzer"],
        corpus: "Corpus"
    ),
    portable("KubernetesLocksTests", ["KubernetesLocks", "NetworkTestSupport"]),
    portable("LockStoresTests", ["DLockCommands", "LockStores", "RedisLocks", "TestSupport", .configuration]),
    portable("NetworkSupportTests", ["NetworkTestSupport", "RedisLocks", .nioSSL]),
    portable("PostgresLocksTests", ["NetworkTestSupport", "PostgresLocks"]),
    portable("RedisLocksTests", ["RedisTestSupport"], corpus: "RESP/Corpus"),
    portable("ZooKeeperLocksTests", ["DLockCommands", "ZooKeeperFake"], corpus: "Jute/Corpus"),

    tests(
        "Support/NetworkTestSupport",
        ["NetworkSupport", "TestSupport", .crypto, .nioCore, .nioEmbedded, .nioPosix]
    ),
    tests("Support/RedisTestSupport", ["NetworkTestSupport", "RedisLocks"]),
    tests("Support/ZooKeeperFake", ["NetworkTestSupport", "ZooKeeperLocks", .nioEmbedded]),
]

/// What only `scripts/test` builds. It needs Linux, servers or a long time.
let integrationTests: [Target] = [
    tests("Integration/AllStoresTests", ["RedisFake", "ServerSupport", .nioSSL]),
    tests("Integration/DLockProcessTests", ["Examples", "ServerSupport"]),
    tests("Integration/FileProcessTests", ["ServerSupport"]),
    tests("Integration/KubernetesServerTests", ["KubernetesFake", "ServerSupport"]),
    tests("Integration/PostgresServerTests", ["ServerSupport", .product("InMemoryLogging", of: "swift-log")]),
    tests("Integration/RedisServerTests", ["RedisFake", "ServerSupport"]),
    tests("Integration/SimulationTests", ["KubernetesFake", "RedisFake", "ZooKeeperFake"]),
    tests("Integration/ZooKeeperServerTests", ["ServerSupport"]),

    tests(
        "Support/ServerSupport",
        [
            "DLockCommands", "KubernetesLocks", "PostgresLocks", "RedisTestSupport", "StoreProbe", "ZooKeeperFake",
            "dlock",
        ],
        exclude: [
            "Chaos/dlock.py", "Clients/Peers", "Preloading/clock.c", "Preloading/darwin-calls.c",
            "Preloading/no-linux-extras.c", "Preloading/no-pidfd.c", "Preloading/no-threads.c",
            "Preloading/stop-at-launch.c", "Redis/Peers",
            "ZooKeeper/Peers",
        ]
    ),
    tests("Support/KubernetesFake", ["KubernetesLocks", "NetworkTestSupport", .nioEmbedded]),
    tests("Support/RedisFake", ["CLua51", "RedisTestSupport"]),
    // Lua 5.1, on which the fake Redis server runs the scripts.
    .systemLibrary(name: "CLua51", path: "Tests/Support/CLua51", providers: [.apt(["liblua5.1-0-dev"])]),
    // A process that has a store, for tests that stop it or kill it.
    .executableTarget(
        name: "StoreProbe",
        dependencies: [
            "DistributedLocks", "DistributedLocksTesting", "LockStores", "SystemCLibrary", "Workload", .logging,
            .nioCore, .nioPosix,
        ],
        path: "Tests/Support/StoreProbe",
        swiftSettings: swiftSettings
    ),
]

#if os(Linux)
    let hasIntegrationTests = isCheck
#else
    let hasIntegrationTests = false
#endif

let package = Package(
    name: "swift-distributed-locks",
    platforms: [.macOS(.v15), .iOS(.v18), .tvOS(.v18), .watchOS(.v11), .visionOS(.v2)],
    products: [
        .library(name: "DistributedLocks", targets: ["DistributedLocks"]),
        .library(name: "DistributedLocksTesting", targets: ["DistributedLocksTesting", "HistoryChecking"]),
        .library(name: "KubernetesLocks", targets: ["KubernetesLocks"]),
        .library(name: "LockStores", targets: ["LockStores"]),
        .library(name: "PostgresLocks", targets: ["PostgresLocks"]),
        .library(name: "RedisLocks", targets: ["RedisLocks"]),
        .library(name: "ZooKeeperLocks", targets: ["ZooKeeperLocks"]),
        .library(name: "DLockCommands", targets: ["DLockCommands"]),
        .executable(name: "dlock", targets: ["dlock"]),
    ],
    // A package is fetched only if an enabled trait needs it: `--traits Command` builds dlock without SwiftNIO.
    traits: [
        .trait(name: "Redis", description: "The store on Redis and Valkey."),
        .trait(name: "ZooKeeper", description: "The store on ZooKeeper."),
        .trait(name: "ZooKeeperSASL", description: "ZooKeeper with SASL DIGEST-MD5.", enabledTraits: ["ZooKeeper"]),
        .trait(name: "Postgres", description: "The store on PostgreSQL."),
        .trait(name: "Kubernetes", description: "The store on the Leases of Kubernetes."),
        .trait(name: "Fingerprints", description: "Trust in a TLS certificate by its SHA-256 fingerprint."),
        .trait(name: "Command", description: "The command dlock."),
        .trait(name: "ConfigurationSupport", description: "A store and a service from swift-configuration."),
        .default(
            enabledTraits: ["Redis", "ZooKeeper", "ZooKeeperSASL", "Postgres", "Kubernetes", "Fingerprints", "Command"]
        ),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.3.1"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
        .package(url: "https://github.com/apple/swift-crypto", "3.12.0"..<"6.0.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-service-context", from: "1.5.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: modules + traitChecks + coreTests + serverStoreTests + (hasIntegrationTests ? integrationTests : [])
)

if isCoreOnly {
    let serverStores = ["Redis", "ZooKeeper", "Postgres", "Kubernetes"]
    let leftOut = Set(
        serverStores.flatMap { ["\($0)Locks", "C\($0)TraitCheck"] }
            + ["NetworkSupport", "CRedisScripts", "CPostgresSchema"] + serverStoreTests.map(\.name)
    )
    // SwiftPM would fetch these, and warn that no target uses them.
    let unusedPackages = ["swift-asn1", "swift-crypto", "swift-nio-ssl"]
    package.dependencies.removeAll { dependency in
        guard case .sourceControl(_, let location, _) = dependency.kind else { return false }
        return unusedPackages.contains { location.hasSuffix("/\($0)") }
    }
    package.products.removeAll { leftOut.contains($0.name) }
    package.targets.removeAll { leftOut.contains($0.name) }
    for target in package.targets {
        target.dependencies.removeAll { dependency in
            guard case .targetItem(let name, _) = dependency else { return false }
            return leftOut.contains(name)
        }
    }
}

// The example that is a package of its own, so that it shares the build of the check. Other builds do not fetch Hummingbird.
if isCheck {
    package.dependencies.append(.package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.0"))
    package.targets += [
        .executableTarget(
            name: "OrderServer",
            dependencies: ["DistributedLocks", "LockStores", .product("Hummingbird", of: "hummingbird")],
            path: "Examples/OrderServer/Sources/OrderServer",
            swiftSettings: warnings
        )
    ]
}

// The check also compiles the code of the one trait that is off by default. Enabling the trait would change the options
// of every target, so that `scripts/test` could not reuse the build of `swift test`.
if isCheck {
    for target in package.targets where ["LockStores", "LockStoresTests"].contains(target.name) {
        target.swiftSettings?.append(.define("ConfigurationSupport"))
    }
}
