/// A system as the guard of `dlock` finds it on macOS: without `/proc/self/exe`, and without `timerfd`. See
/// `no-linux-extras.c`.
package struct NoLinuxExtras: Sendable {
    private let library: PreloadedLibrary

    /// Blocks until the library is compiled.
    package init() throws {
        library = try PreloadedLibrary("no-linux-extras.c")
    }

    /// The environment variables of a program on that system.
    package var environment: [String: String] { library.environment }

    /// Makes the programs see that the machine was suspended for `time`: the time since boot jumps, and no timeout of
    /// `poll` ends.
    package func wake(after time: Duration) throws { try library.set(time) }
}
