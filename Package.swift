// swift-tools-version: 6.3
import PackageDescription

/// Set by the scripts of this project. It makes warnings errors, and adds the tests that need Linux, servers or a long time.
let isCheck = Context.environment["DISTRIBUTED_LOCKS_CHECK"] != nil

/// Only in the check: a new warning of a newer compiler must not break a user's build.
let warnings: [SwiftSetting] = isCheck ? [.treatAllWarnings(as: .error)] : []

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
    static var configuration: Self {
        product("Configuration", of: "swift-configuration", traits: ["ConfigurationSupport"])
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
    module(
        "DistributedLocks",
        ["SystemCLibrary", .deque, .heap, .logging, .metrics, .serviceContext, .serviceLifecycle, .tracing]
    ),
    // The former home of the file store, for programs that import it.
    module("FileLocks", ["DistributedLocks"]),
    module("DistributedLocksTesting", ["DistributedLocks", .heap]),
    // The record of what users of locks saw, and its checker; apart, since `dlock bench` has it, too.
    module("HistoryChecking", ["DistributedLocks"]),
    // What the wire drivers need beside SwiftNIO; not a product.
    module(
        "NetworkSupport",
        ["DistributedLocks", "SystemCLibrary", .crypto, .logging, .nioCore, .nioPosix, .nioSSL, .nioTLS]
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
            .nioCore, .nioPosix, .nioSSL,
        ]
    ),
    module(
        "PostgresLocks",
        [
            "CPostgresSchema", "CPostgresTraitCheck", "DistributedLocks", "SystemCLibrary",
            .module("NetworkSupport", if: "Postgres"), .deque, .logging, .nioCore,
            .product("Crypto", of: "swift-crypto", traits: ["Postgres"]),
            .product("_CryptoExtras", of: "swift-crypto", traits: ["Postgres"]),
            .product("SwiftASN1", of: "swift-asn1", traits: ["Postgres"]),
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
        exclude: ["OrderServer", "README.md", "ci", "crontab", "kubernetes", "pipeline.sh", "prometheus", "systemd"],
        swiftSettings: swiftSettings
    ),
]

// MARK: - Tests

/// Tests, or what several of them share. Shared code is a test target too: `swift build` leaves it out, and it can use
/// `@testable`. A target with tests also needs an entry in scripts/lib/parts.py.
func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = [], corpus: String? = nil) -> Target
{
    .testTarget(
        name: name,
        dependencies: dependencies,
        exclude: exclude,
        resources: corpus.map { [.copy($0)] },
        swiftSettings: swiftSettings
    )
}

/// What reads untrusted input, with what has to hold for any bytes, and a corpus of such bytes.
let fuzzTests = tests(
    "FuzzTests",
    [
        "DLockCommands", "DistributedLocks", "DistributedLocksTesting", "KubernetesLocks", "LockStores",
        "NetworkSupport",
        "PostgresLocks", "RedisLocks", "SystemCLibrary", "ZooKeeperLocks", .nioCore,
    ],
    exclude: ["Fuzzer"],
    corpus: "Corpus"
)

/// What `swift test` runs. They need only Swift, on Linux or macOS.
let portableTests: [Target] = [
    // Runs all tasks on one thread, for the tests with a manual clock.
    .target(name: "COneThread", path: "Tests/COneThread", cSettings: isCheck ? [] : [.define("ALWAYS_ONE_THREAD")]),
    // Random calls of the whole API. Not a test target, since StoreProbe runs it too.
    .target(
        name: "Workload",
        dependencies: ["DistributedLocksTesting", .product("ServiceLifecycleTestKit", of: "swift-service-lifecycle")],
        path: "Tests/Workload",
        swiftSettings: swiftSettings
    ),
    tests(
        "TestSupport",
        [
            "DistributedLocks", "DistributedLocksTesting", "HistoryChecking", "NetworkSupport", "Workload", .logging,
            .nioCore, .nioPosix,
        ]
    ),
    tests("FileTestSupport", ["TestSupport"]),
    tests("RedisTestSupport", ["RedisLocks", "TestSupport", .nioEmbedded]),
    tests("ZooKeeperTestSupport", ["TestSupport", "ZooKeeperLocks", .nioEmbedded]),

    tests(
        "DistributedLocksTests",
        [
            "COneThread", "DistributedLocks", "DistributedLocksTesting",
            .product("InMemoryLogging", of: "swift-log"),
            .product("InMemoryTracing", of: "swift-distributed-tracing"),
            .product("MetricsTestKit", of: "swift-metrics"),
            .product("ServiceLifecycleTestKit", of: "swift-service-lifecycle"),
        ]
    ),
    tests("DistributedLocksTestingTests", ["DistributedLocksTesting", "HistoryChecking", "Workload"]),
    tests("DLockCommandsTests", ["DLockCommands", "TestSupport"]),
    tests("ExamplesTests", ["DistributedLocksTesting", "Examples"]),
    tests("FileLocksTests", ["FileTestSupport"]),
    fuzzTests,
    tests("HistoryCheckingTests", ["TestSupport"]),
    tests("KubernetesLocksTests", ["KubernetesLocks", "TestSupport"]),
    tests("LockStoresTests", ["LockStores", "TestSupport", .configuration]),
    tests("NetworkSupportTests", ["TestSupport", .nioSSL]),
    tests("PostgresLocksTests", ["PostgresLocks", "TestSupport"]),
    tests("RedisLocksTests", ["RedisTestSupport"], corpus: "RESP/Corpus"),
    // Reports the integration tests as skipped, with the reasons.
    tests("SkippedTests", []),
    tests("ZooKeeperLocksTests", ["DLockCommands", "ZooKeeperTestSupport"], corpus: "Jute/Corpus"),
    // Without the settings of this package, as in most others.
    .testTarget(name: "DefaultSettingsTests", dependencies: ["DistributedLocks"], swiftSettings: warnings),
    // The programs that the documentation of former versions showed. A deprecated name is no error there.
    .testTarget(
        name: "PromiseTests",
        dependencies: [
            "DistributedLocksTesting", "FileLocks", "HistoryChecking", "KubernetesLocks", "LockStores", "PostgresLocks",
            "RedisLocks", "ZooKeeperLocks", .logging, .serviceLifecycle,
        ],
        swiftSettings: warnings + [.treatWarning("DeprecatedDeclaration", as: .warning)]
    ),
]

/// What only `scripts/test` builds. They need Linux, servers or a long time, and each needs a process of its own.
let integrationTests: [Target] = [
    // A process that has a store, for tests that stop it or kill it.
    .executableTarget(
        name: "StoreProbe",
        dependencies: ["DistributedLocks", "DistributedLocksTesting", "LockStores", "SystemCLibrary", "Workload"],
        path: "Tests/StoreProbe",
        swiftSettings: swiftSettings
    ),
    // Lua 5.1, on which the fake Redis server runs the scripts.
    .systemLibrary(name: "CLua51", path: "Tests/CLua51", providers: [.apt(["liblua5.1-0-dev"])]),
    tests(
        "LinuxTestSupport",
        ["StoreProbe", "TestSupport", "dlock"],
        exclude: [
            "Chaos/dlock.py", "Preloading/clock.c", "Preloading/no-linux-extras.c", "Preloading/stop-at-launch.c",
        ]
    ),
    tests("DLockTestSupport", ["DLockCommands", "LinuxTestSupport", "PostgresServerSupport"]),
    tests("KubernetesServerSupport", ["KubernetesLocks", "LinuxTestSupport"]),
    tests("PostgresServerSupport", ["LinuxTestSupport", "PostgresLocks"]),
    tests("RedisFake", ["CLua51", "RedisTestSupport"]),
    tests("RedisServerSupport", ["LinuxTestSupport", "RedisTestSupport"], exclude: ["Peers"]),
    tests("ZooKeeperServerSupport", ["LinuxTestSupport", "ZooKeeperTestSupport"], exclude: ["Peers"]),

    tests(
        "ChaosTests",
        [
            "FileTestSupport", "KubernetesServerSupport", "PostgresServerSupport", "RedisServerSupport",
            "ZooKeeperServerSupport",
        ]
    ),
    tests(
        "ConformanceTests",
        [
            "KubernetesServerSupport", "LockStores", "PostgresServerSupport", "RedisFake", "RedisServerSupport",
            "ZooKeeperServerSupport",
        ]
    ),
    tests("DLockProcessTests", ["DLockTestSupport"], exclude: ["Promises/Examples", "Promises/Lists"]),
    tests("ExampleDatabaseTests", ["Examples"]),
    tests("FileProcessTests", ["FileTestSupport", "LinuxTestSupport"]),
    tests("KubernetesServerTests", ["DLockTestSupport", "KubernetesServerSupport"]),
    tests("LinuxTestSupportTests", ["LinuxTestSupport"]),
    tests("PostgresServerTests", ["PostgresServerSupport", .product("InMemoryLogging", of: "swift-log")]),
    tests("RedisFakeTests", ["RedisFake"]),
    tests("RedisServerTests", ["RedisFake", "RedisServerSupport"]),
    tests("RedisSimulationTests", ["RedisFake"]),
    tests("RedisTopologyTests", ["RedisServerSupport"]),
    // Only scripts/versions and scripts/chaos run these.
    tests(
        "SoakTests",
        [
            "DLockTestSupport", "KubernetesServerSupport", "PostgresServerSupport", "RedisServerSupport",
            "ZooKeeperServerSupport",
        ]
    ),
    tests("ZooKeeperEnsembleTests", ["ZooKeeperServerSupport"]),
    tests("ZooKeeperFakeTests", ["ZooKeeperServerSupport"]),
    tests("ZooKeeperLoadTests", ["ZooKeeperServerSupport"]),
    tests("ZooKeeperServerTests", ["ZooKeeperServerSupport"]),
    tests("ZooKeeperSimulationTests", ["ZooKeeperTestSupport"]),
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
        .library(name: "FileLocks", targets: ["FileLocks"]),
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
        .trait(name: "Postgres", description: "The store on PostgreSQL."),
        .trait(name: "Kubernetes", description: "The store on the Leases of Kubernetes."),
        .trait(name: "Fingerprints", description: "Trust in a TLS certificate by its SHA-256 fingerprint."),
        .trait(name: "Command", description: "The command dlock."),
        .trait(name: "ConfigurationSupport", description: "A store and a service from swift-configuration."),
        .default(enabledTraits: ["Redis", "ZooKeeper", "Postgres", "Kubernetes", "Fingerprints", "Command"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
        .package(url: "https://github.com/apple/swift-crypto", "3.12.0"..<"5.0.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-service-context", from: "1.5.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: modules + traitChecks + portableTests + (hasIntegrationTests ? integrationTests : [])
)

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

// Only with `scripts/test --soak`: HummingbirdTesting brings an HTTP client, whose build takes a minute.
if isCheck, Context.environment["DLOCK_SOAK"] != nil {
    package.targets += [
        .testTarget(
            name: "OrderServerTests",
            dependencies: [
                "DistributedLocksTesting", "OrderServer", .product("HummingbirdTesting", of: "hummingbird"),
            ],
            path: "Examples/OrderServer/Tests/OrderServerTests",
            swiftSettings: warnings
        )
    ]
}

/// The names of these targets, and of all targets of this package that they depend on, directly or not.
@MainActor func allTargets(below roots: [String]) -> [String] {
    var names = roots
    var index = 0
    while index < names.count {
        for name in directTargets(below: names[index]) where !names.contains(name) { names.append(name) }
        index += 1
    }
    return names
}

@MainActor func directTargets(below name: String) -> [String] {
    (package.targets.first { $0.name == name }?.dependencies ?? []).compactMap { dependency in
        switch dependency {
        case .byNameItem(let name, _), .targetItem(let name, _): name
        default: nil
        }
    }
}

// The scripts compile whole modules. SwiftPM then recompiles a target only when a direct dependency has changed, and
// would link stale code after a change further down.
if isCheck {
    for target in package.targets where target.type == .test {
        let direct = directTargets(below: target.name)
        target.dependencies += allTargets(below: direct).dropFirst(direct.count).map { .target(name: $0) }
    }
}

// Only scripts/seeds and scripts/optimized: some test targets alone, for a release build that they can import with `@testable`.
if let roots = Context.environment["DISTRIBUTED_LOCKS_OPTIMIZED"]?.split(separator: ",").map(String.init) {
    let needed = allTargets(below: roots)
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
    for target in package.targets {
        target.swiftSettings?.append(.unsafeFlags(["-enable-testing"]))
        // A simulation runs on one thread, so it needs no atomic reference counts. What starts that thread does.
        guard roots.allSatisfy({ $0.hasSuffix("SimulationTests") }) else { continue }
        target.swiftSettings?.append(.unsafeFlags(["-enforce-exclusivity=unchecked"]))
        guard target.type != .test || target.name == "RedisFake" else { continue }
        target.swiftSettings?.append(.unsafeFlags(["-Xfrontend", "-assume-single-threaded"]))
    }
}

// Only scripts/fuzz: the same targets and properties as a program that libFuzzer drives, instead of as tests of its corpus. The value
// is the path of libFuzzer's library.
if let libFuzzer = Context.environment["DISTRIBUTED_LOCKS_FUZZING"] {
    let instrumented: [SwiftSetting] = [.unsafeFlags(["-sanitize=fuzzer", "-enable-testing"])]
    package.targets.removeAll { $0.type == .test }
    for target in package.targets { target.swiftSettings = target.swiftSettings.map { $0 + instrumented } }
    package.targets.append(
        .executableTarget(
            name: "Fuzzer",
            dependencies: fuzzTests.dependencies,
            path: "Tests/FuzzTests",
            exclude: ["Corpus", "CorpusTests.swift"],
            swiftSettings: swiftSettings + instrumented,
            linkerSettings: [.unsafeFlags([libFuzzer, "-lstdc++", "-lm"])]
        )
    )
}

// Only scripts/build-release --sysroot: the folder with the C library that dlock is linked to, in place of this system's.
if let sysroot = Context.environment["DISTRIBUTED_LOCKS_SYSROOT"] {
    let options = ["--sysroot=\(sysroot)", "--gcc-toolchain=/usr"].flatMap { ["-Xclang-linker", $0] }
    package.targets.first { $0.name == "dlock" }?.linkerSettings = [.unsafeFlags(options)]
}
