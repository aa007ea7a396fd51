import Foundation

/// A `dlock` of an earlier commit, which `scripts/versions` builds.
package enum EarlierVersion {
    /// The path of the program; `nil` if no test is to be run against one.
    package static let program = ProcessInfo.processInfo.environment["DLOCK_EARLIER"]

    /// Whether the program has the PostgreSQL store.
    package static let hasPostgres = ProcessInfo.processInfo.environment["DLOCK_EARLIER_HAS_POSTGRES"] != nil

    /// Whether the program has the Kubernetes store. Sequences and histories came with it.
    package static let hasKubernetes = ProcessInfo.processInfo.environment["DLOCK_EARLIER_HAS_KUBERNETES"] != nil

    /// The folder with its clients for JavaScript and Python, if it has them.
    package static let clients = ProcessInfo.processInfo.environment["DLOCK_EARLIER_CLIENTS"]

    /// The folders of `Tests/ClientPromises` whose promises it keeps.
    package static let clientPromises = (ProcessInfo.processInfo.environment["DLOCK_EARLIER_PROMISES"] ?? "")
        .split(separator: " ").map(String.init)

    /// How long each contest with it lasts. `DLOCK_VERSIONS_SECONDS`, 30 if that is not set.
    package static let duration = Duration.seconds(
        ProcessInfo.processInfo.environment["DLOCK_VERSIONS_SECONDS"].flatMap(Double.init) ?? 30
    )
}
