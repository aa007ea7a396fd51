// swift-tools-version: 6.3
import PackageDescription

/// One set of settings for every Swift target of the package.
let swiftSettings: [SwiftSetting] = [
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
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0443-warning-control-flags.md
    .treatAllWarnings(as: .error),
]

/// For code that was written against former versions: a deprecated name is no error there.
let formerSettings: [SwiftSetting] = [
    .swiftLanguageMode(.v6), .treatAllWarnings(as: .error), .treatWarning("DeprecatedDeclaration", as: .warning),
]

/// What only the stores on servers need.
let onServers: TargetDependencyCondition? = .when(traits: ["Redis", "ZooKeeper"])
/// What only the command needs.
let inCommand: TargetDependencyCondition? = .when(traits: ["Command"])
/// The reader of settings, for programs that ask for it.
let configuration = Target.Dependency.product(
    name: "Configuration",
    package: "swift-configuration",
    condition: .when(traits: ["ConfigurationSupport"])
)

/// What reads bytes of others, with what has to hold for any bytes, and a corpus of such bytes.
let fuzzTests = Target.testTarget(
    name: "FuzzTests",
    dependencies: [
        "DLockCommands",
        "DistributedLocks",
        "DistributedLocksTesting",
        "LockStores",
        "NetworkSupport",
        "RedisLocks",
        "SystemCLibrary",
        "ZooKeeperLocks",
        .product(name: "NIOCore", package: "swift-nio", condition: onServers),
    ],
    path: "Tests/FuzzTests",
    exclude: ["Fuzzer"],
    resources: [.copy("Corpus")],
    swiftSettings: swiftSettings
)

let package = Package(
    name: "swift-distributed-locks",
    platforms: [.macOS(.v15), .iOS(.v18), .tvOS(.v18), .watchOS(.v11), .visionOS(.v2)],
    products: [
        .library(name: "DistributedLocks", targets: ["DistributedLocks"]),
        .library(name: "FileLocks", targets: ["FileLocks"]),
        .library(name: "DistributedLocksTesting", targets: ["DistributedLocksTesting", "HistoryChecking"]),
        .library(name: "LockStores", targets: ["LockStores"]),
        .library(name: "RedisLocks", targets: ["RedisLocks"]),
        .library(name: "ZooKeeperLocks", targets: ["ZooKeeperLocks"]),
        .library(name: "DLockCommands", targets: ["DLockCommands"]),
        .executable(name: "dlock", targets: ["dlock"]),
    ],
    // Programs that need no server say `traits: []` where they name this package, and resolve neither SwiftNIO nor the packages of the
    // command then.
    traits: [
        .trait(name: "Redis", description: "The store on Redis and Valkey."),
        .trait(name: "ZooKeeper", description: "The store on ZooKeeper."),
        .trait(name: "Command", description: "The command dlock."),
        .trait(name: "ConfigurationSupport", description: "A store and a service from swift-configuration."),
        .default(enabledTraits: ["Redis", "ZooKeeper", "Command"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-service-context", from: "1.5.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: [
        // The C library of the system; not a product.
        .target(name: "SystemCLibrary", swiftSettings: swiftSettings),
        .target(
            name: "DistributedLocks",
            dependencies: [
                "SystemCLibrary",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "HeapModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceContextModule", package: "swift-service-context"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
            ],
            swiftSettings: swiftSettings
        ),
        // The former home of the file store, for programs that import it.
        .target(name: "FileLocks", dependencies: ["DistributedLocks"], swiftSettings: swiftSettings),
        .target(
            name: "DistributedLocksTesting",
            dependencies: ["DistributedLocks", .product(name: "HeapModule", package: "swift-collections")],
            swiftSettings: swiftSettings
        ),
        // The record of what users of locks saw, and its checker; apart, since `dlock bench` has it, too.
        .target(name: "HistoryChecking", dependencies: ["DistributedLocks"], swiftSettings: swiftSettings),
        // What both wire drivers need beside SwiftNIO; not a product.
        .target(
            name: "NetworkSupport",
            dependencies: [
                "DistributedLocks",
                "SystemCLibrary",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
                .product(name: "NIOSSL", package: "swift-nio-ssl", condition: onServers),
                .product(name: "NIOTLS", package: "swift-nio", condition: onServers),
            ],
            swiftSettings: swiftSettings
        ),
        .target(
            name: "RedisLocks",
            dependencies: [
                "DistributedLocks",
                "NetworkSupport",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
                .product(name: "NIOSSL", package: "swift-nio-ssl", condition: onServers),
            ],
            resources: [.embedInCode("Scripts/Lua")],
            swiftSettings: swiftSettings
        ),
        .target(
            name: "ZooKeeperLocks",
            dependencies: [
                "DistributedLocks",
                "NetworkSupport",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
                .product(name: "NIOSSL", package: "swift-nio-ssl", condition: onServers),
            ],
            swiftSettings: swiftSettings
        ),
        // All stores of this package behind one URL: for programs that are configured by it.
        .target(
            name: "LockStores",
            dependencies: [
                "DistributedLocks",
                "NetworkSupport",
                "SystemCLibrary",
                .target(name: "RedisLocks", condition: .when(traits: ["Redis"])),
                .target(name: "ZooKeeperLocks", condition: .when(traits: ["ZooKeeper"])),
                configuration,
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: swiftSettings
        ),
        .target(name: "CDLockChild"),
        .target(name: "CDLockExecutor"),
        .target(
            name: "DLockCommands",
            dependencies: [
                "CDLockChild",
                "CDLockExecutor",
                "DistributedLocks",
                "HistoryChecking",
                "LockStores",
                "SystemCLibrary",
                .product(name: "ArgumentParser", package: "swift-argument-parser", condition: inCommand),
                .product(name: "Histogram", package: "hdrhistogram-swift", condition: inCommand),
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: swiftSettings
        ),
        .executableTarget(name: "dlock", dependencies: ["DLockCommands"], swiftSettings: swiftSettings),
        // A process that has a store, for tests that stop it or kill it.
        .executableTarget(
            name: "StoreProbe",
            dependencies: ["DistributedLocks", "DistributedLocksTesting", "LockStores", "SystemCLibrary"],
            path: "Tests/StoreProbe",
            swiftSettings: swiftSettings
        ),
        // What the tests of several targets share: processes, folders, proxies.
        .target(
            name: "TestSupport",
            dependencies: [
                "DistributedLocks",
                "DistributedLocksTesting",
                "HistoryChecking",
                "NetworkSupport",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
            ],
            path: "Tests/TestSupport",
            exclude: ["Chaos/dlock.py", "FakeClock/clock.c"],
            swiftSettings: swiftSettings
        ),
        // Runs all tasks on one thread, for the tests with a manual clock.
        .target(name: "COneThread", path: "Tests/COneThread"),
        .testTarget(
            name: "DistributedLocksTests",
            dependencies: [
                "COneThread",
                "DistributedLocks",
                "DistributedLocksTesting",
                .product(name: "InMemoryLogging", package: "swift-log"),
                .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "MetricsTestKit", package: "swift-metrics"),
                .product(name: "ServiceContextModule", package: "swift-service-context"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "ServiceLifecycleTestKit", package: "swift-service-lifecycle"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
            ],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "FileLocksTests",
            dependencies: [
                "DistributedLocks",
                "DistributedLocksTesting",
                "StoreProbe",
                "SystemCLibrary",
                "TestSupport",
                "dlock",
            ],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "DistributedLocksTestingTests",
            dependencies: [
                "DistributedLocks",
                "DistributedLocksTesting",
                "HistoryChecking",
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "HistoryCheckingTests",
            dependencies: ["DistributedLocks", "DistributedLocksTesting", "HistoryChecking", "TestSupport"],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "NetworkSupportTests",
            dependencies: [
                "DistributedLocks",
                "NetworkSupport",
                "SystemCLibrary",
                "TestSupport",
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
                .product(name: "NIOSSL", package: "swift-nio-ssl", condition: onServers),
            ],
            swiftSettings: swiftSettings
        ),
        // Lua 5.1, for the fake Redis server of the tests.
        .systemLibrary(name: "CLua51", path: "Tests/CLua51", providers: [.apt(["liblua5.1-0-dev"])]),
        .testTarget(
            name: "RedisLocksTests",
            dependencies: [
                "CLua51",
                "DistributedLocks",
                "DistributedLocksTesting",
                "HistoryChecking",
                "NetworkSupport",
                "RedisLocks",
                "StoreProbe",
                "TestSupport",
                "dlock",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOEmbedded", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
            ],
            exclude: ["Peers"],
            resources: [.copy("RESP/Corpus")],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "ZooKeeperLocksTests",
            dependencies: [
                "DLockCommands",
                "DistributedLocks",
                "DistributedLocksTesting",
                "HistoryChecking",
                "NetworkSupport",
                "StoreProbe",
                "TestSupport",
                "ZooKeeperLocks",
                "dlock",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio", condition: onServers),
                .product(name: "NIOEmbedded", package: "swift-nio", condition: onServers),
                .product(name: "NIOPosix", package: "swift-nio", condition: onServers),
            ],
            exclude: ["Peers"],
            resources: [.copy("Jute/Corpus")],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "LockStoresTests",
            dependencies: [
                "DistributedLocks",
                "LockStores",
                "TestSupport",
                configuration,
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: swiftSettings
        ),
        // Not a product: to read, and for the tests to run.
        .target(
            name: "Examples",
            dependencies: ["DistributedLocks"],
            path: "Examples",
            exclude: ["OrderServer", "README.md", "ci", "crontab", "kubernetes", "pipeline.sh", "systemd"],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "ExamplesTests",
            dependencies: ["DistributedLocks", "DistributedLocksTesting", "Examples"],
            swiftSettings: swiftSettings
        ),
        .testTarget(
            name: "DLockCommandsTests",
            dependencies: [
                "DLockCommands",
                "DistributedLocks",
                "DistributedLocksTesting",
                "LockStores",
                "SystemCLibrary",
                "TestSupport",
                "dlock",
                .product(name: "ArgumentParser", package: "swift-argument-parser", condition: inCommand),
            ],
            exclude: ["Promises/712338d.txt"],
            swiftSettings: swiftSettings
        ),
        // The programs that the documentation of former versions showed: they go on being compiled when the documentation changes.
        .testTarget(
            name: "PromiseTests",
            dependencies: [
                "DistributedLocks",
                "DistributedLocksTesting",
                "FileLocks",
                "HistoryChecking",
                "LockStores",
                "RedisLocks",
                "ZooKeeperLocks",
            ],
            swiftSettings: formerSettings
        ),
        fuzzTests,
    ]
)

// Only the scripts of this project: the example that is a package of its own, so that its tests share this build. Other builds do
// not fetch Hummingbird.
if Context.environment["DISTRIBUTED_LOCKS_EXAMPLES"] != nil {
    package.dependencies.append(.package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.0"))
    package.targets += [
        .executableTarget(
            name: "OrderServer",
            dependencies: ["DistributedLocks", "LockStores", .product(name: "Hummingbird", package: "hummingbird")],
            path: "Examples/OrderServer/Sources/OrderServer",
            swiftSettings: [.treatAllWarnings(as: .error)]
        ),
        .testTarget(
            name: "OrderServerTests",
            dependencies: [
                "DistributedLocksTesting", "OrderServer", .product(name: "HummingbirdTesting", package: "hummingbird"),
            ],
            path: "Examples/OrderServer/Tests/OrderServerTests",
            swiftSettings: [.treatAllWarnings(as: .error)]
        ),
    ]
}

// Only for long searches of seeds: in debug builds, the modules in which simulations spend their time are optimized, with their
// assertions kept. The check does without, since the longer build costs as much as it saves there.
if Context.environment["DISTRIBUTED_LOCKS_OPTIMIZED"] != nil {
    let names = [
        "DistributedLocks", "DistributedLocksTesting", "HistoryChecking", "NetworkSupport", "RedisLocks", "TestSupport",
        "ZooKeeperLocks",
    ]
    for target in package.targets where names.contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug)))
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
            path: fuzzTests.path,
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
