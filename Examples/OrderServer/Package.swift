// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "OrderServer",
    platforms: [.macOS(.v15)],
    dependencies: [
        .package(name: "swift-distributed-locks", path: "../..", traits: ["Redis", "ConfigurationSupport"]),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.0"),
    ],
    targets: [
        .executableTarget(
            name: "OrderServer",
            dependencies: [
                .product(name: "DistributedLocks", package: "swift-distributed-locks"),
                .product(name: "LockStores", package: "swift-distributed-locks"),
                .product(name: "Hummingbird", package: "hummingbird"),
            ]
        ),
        .testTarget(
            name: "OrderServerTests",
            dependencies: [
                "OrderServer",
                .product(name: "DistributedLocksTesting", package: "swift-distributed-locks"),
                .product(name: "HummingbirdTesting", package: "hummingbird"),
            ]
        ),
    ]
)
