package import DistributedLocks
import Foundation
import TestSupport

/// How long chaos lasts, and what decides it.
package struct ChaosOptions: Sendable {
    /// How long faults happen. `DLOCK_CHAOS_SECONDS`, or else 10; with `--soak` 15.
    package var duration: Duration
    /// What decides which faults happen to which processes; not when processes run. `DLOCK_CHAOS_SEED`.
    package var seed: UInt64
    /// How many processes of this library take part: 6, or 12 with `--soak` or `DLOCK_CHAOS_SECONDS`.
    package var processes: Int
    /// Whether the clients for JavaScript and Python contend for the last of ``names``. `DLOCK_CHAOS_CLIENTS`.
    package var hasClients: Bool
    /// How many users each of them has.
    package var users = 2
    /// The names of the exclusive locks.
    package var names = ["x", "y", "z"]
    /// The names of a read/write lock and of a semaphore, and how most users want to hold them.
    package var sharedNames: [String: LockMode] = ["r": .shared, "p": .permit(of: 2)]
    /// How long leases last without being renewed.
    package var ttl = Duration.seconds(2)
    /// How long a request without a time limit may take when faults have ended.
    package var livenessLimit: Duration = .seconds(60)

    /// The names of all locks.
    package var allNames: [String] { names + sharedNames.keys.sorted() }

    /// Reads the environment.
    package init() {
        let environment = ProcessInfo.processInfo.environment
        duration = .seconds(environment["DLOCK_CHAOS_SECONDS"].flatMap(Double.init) ?? sized(10, soak: 15))
        processes = environment["DLOCK_CHAOS_SECONDS"] == nil ? sized(6, soak: 12) : 12
        hasClients = environment["DLOCK_CHAOS_CLIENTS"] != nil
        seed = environment["DLOCK_CHAOS_SEED"].flatMap(UInt64.init) ?? 1
    }
}
