import Glibc

/// A wall clock of programs that a test sets, by a library that is loaded before all others: see `clock.c`. Their
/// monotonic clock goes on.
package final class FakeClock: Sendable {
    private let folder: TemporaryFolder
    private let ahead = Shared(Duration.zero)

    /// Makes a clock that is right. Blocks until the library is compiled.
    ///
    /// - Throws: ``TestFailure`` if there is no C compiler, or if the clock cannot be set.
    package init() throws {
        folder = try TemporaryFolder()
        let source = "\(PackageRoot.path)/Tests/TestSupport/FakeClock/clock.c"
        try ChildProgram.run(["cc", "-shared", "-fPIC", "-O1", "-o", folder.file("clock.so"), source])
        try set(ahead: .zero)
    }

    /// What comes before the words that start a program.
    package var words: [String] {
        ["env", "LD_PRELOAD=\(folder.file("clock.so"))", "DLOCK_CLOCK=\(folder.file("clock"))"]
    }

    /// Sets the clock, at once.
    ///
    /// - Parameter time: How much it is ahead of this machine's clock from now on; negative if it is behind.
    /// - Throws: ``TestFailure`` if the file that says so cannot be written.
    package func set(ahead time: Duration) throws {
        let file = open(folder.file("clock"), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        defer { close(file) }
        ahead.withLock { $0 = time }
        var nanoseconds = Int64(time / .nanoseconds(1))
        guard pwrite(file, &nanoseconds, MemoryLayout<Int64>.size, 0) == MemoryLayout<Int64>.size else {
            throw TestFailure("the clock cannot be set: errno \(errno)")
        }
    }

    /// Sets the clock back, at once.
    ///
    /// - Parameter time: By how much.
    /// - Throws: As ``set(ahead:)``.
    package func setBack(by time: Duration) throws {
        try set(ahead: ahead.withLock { $0 } - time)
    }
}
