package import DistributedLocks

/// The package trait of a store on servers, and what a build without that store still knows of its URLs.
package struct StoreTrait: Hashable, Sendable {
    /// The name in `Package.swift`.
    package let name: String
    /// As `StoreKind.name`.
    package let storeName: String
    package let schemes: [String]
    let example: String
    let passwordVariable: String?

    package static let all = [redis, zooKeeper, postgres, kubernetes]

    package static let redis = StoreTrait(
        name: "Redis",
        storeName: "Redis",
        schemes: [
            "redis", "rediss", "valkey", "valkeys", "redis+unix", "valkey+unix", "unix",
            "redis+sentinel", "rediss+sentinel", "valkey+sentinel", "valkeys+sentinel",
            "redis+cluster", "rediss+cluster", "valkey+cluster", "valkeys+cluster",
        ],
        example: "redis://host",
        passwordVariable: "DLOCK_REDIS_PASSWORD"
    )

    package static let zooKeeper = StoreTrait(
        name: "ZooKeeper",
        storeName: "ZooKeeper",
        schemes: ["zookeeper", "zookeepers"],
        example: "zookeeper://host",
        passwordVariable: "DLOCK_ZOOKEEPER_PASSWORD"
    )

    package static let postgres = StoreTrait(
        name: "Postgres",
        storeName: "PostgreSQL",
        schemes: ["postgres", "postgresql"],
        example: "postgres://host",
        passwordVariable: "DLOCK_POSTGRES_PASSWORD"
    )

    package static let kubernetes = StoreTrait(
        name: "Kubernetes",
        storeName: "Kubernetes",
        schemes: ["kubernetes"],
        example: "kubernetes://namespace",
        passwordVariable: nil
    )

    /// The error for a URL of the store, in a build without it.
    var disabledError: LockError {
        .invalid("the \(storeName) store needs traits: [\"\(name)\"] in the dependency on swift-distributed-locks")
    }

    /// Stands for the store in lists of examples and schemes.
    package var placeholder: StoreKind {
        StoreKind(name: storeName, schemes: schemes, forms: [], example: example, passwordVariable: passwordVariable) {
            (_, _) throws(LockError) in
            throw disabledError
        }
    }
}
