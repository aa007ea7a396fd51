import Synchronization
import SystemCLibrary

/// Descriptors for the moment when the process has no free ones, so that a release can still hand over the lock: one to
/// open the lock file, one to wake the next waiter.
final class SpareDescriptors: Sendable {
    private let spares = Mutex<[Descriptor]>([])

    private static let count = 2

    /// The number of descriptors that a session needs to begin: for two files, two spares, a lock file and the watches
    /// of files and pipes, and for Swift's runtime, which ends the process if it cannot open one when a task sleeps or
    /// the main task is resumed.
    static let needed = 16

    /// Closes one of the spares, so that the next `open` succeeds.
    func give() {
        spares.withLock { _ = $0.popLast() }
    }

    /// Opens missing spares, as far as the system allows.
    func refill() {
        spares.withLock { spares in
            while spares.count < Self.count, let spare = try? Descriptor.open("/", O_RDONLY | O_DIRECTORY) {
                spares.append(spare)
            }
        }
    }
}
