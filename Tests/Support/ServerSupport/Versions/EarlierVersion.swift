import Foundation

/// The `dlock` of the last release, which `scripts/versions` builds.
package enum EarlierVersion {
    /// The path of the program; `nil` if no test is to be run against one.
    package static let program = ProcessInfo.processInfo.environment["DLOCK_EARLIER"]

    /// How long each contest with it lasts. `DLOCK_VERSIONS_SECONDS`, 30 if that is not set.
    package static let duration = Duration.seconds(
        ProcessInfo.processInfo.environment["DLOCK_VERSIONS_SECONDS"].flatMap(Double.init) ?? 30
    )
}
