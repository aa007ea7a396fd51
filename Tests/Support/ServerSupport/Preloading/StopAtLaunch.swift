/// Stops each child of a program between `fork` and `setpgid`. See `stop-at-launch.c`.
package struct StopAtLaunch: Sendable {
    private let library: PreloadedLibrary

    /// Blocks until the library is compiled.
    package init() throws {
        library = try PreloadedLibrary("stop-at-launch.c")
    }

    /// The environment variables of such a program.
    package var environment: [String: String] { library.environment }
}
