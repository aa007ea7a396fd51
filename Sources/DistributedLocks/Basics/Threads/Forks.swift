import Synchronization
import SystemCLibrary

/// Counts the forks that led to this process, so that a forked child notices that it is one. `getpid` would be a system
/// call.
package enum Forks {
    private static let counter = Atomic(0)
    private static let isCounting = pthread_atfork(nil, nil) { Forks.counter.add(1, ordering: .relaxed) } == 0

    /// In a forked child it differs from every value that the parent has read.
    package static var count: Int { isCounting ? counter.load(ordering: .relaxed) : Int(getpid()) }
}
