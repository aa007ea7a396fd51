import TestSupport

/// A wall clock of programs that a test sets, by a library that is loaded before all others: see `clock.c`. Their
/// monotonic clock goes on.
package final class FakeClock: Sendable {
    private let library: PreloadedLibrary
    private let ahead = Shared(Duration.zero)

    /// Makes a clock that is right. Blocks until the library is compiled.
    ///
    /// - Throws: ``TestFailure`` if there is no C compiler, or if the clock cannot be set.
    package init() throws {
        library = try PreloadedLibrary("clock.c")
    }

    /// The folder that the program has to be able to read.
    package var folder: String { library.folder.path }

    /// What comes before the words that start a program.
    package var words: [String] { ["env"] + library.environment.map { "\($0)=\($1)" } }

    /// Sets the clock, at once.
    ///
    /// - Parameter time: How much it is ahead of this machine's clock from now on; negative if it is behind.
    /// - Throws: ``TestFailure`` if the file that says so cannot be written.
    package func set(ahead time: Duration) throws {
        ahead.withLock { $0 = time }
        try library.set(time)
    }

    /// Sets the clock back, at once.
    ///
    /// - Parameter time: By how much.
    /// - Throws: As ``set(ahead:)``.
    package func setBack(by time: Duration) throws {
        try set(ahead: ahead.withLock { $0 } - time)
    }
}
