import SystemCLibrary

/// The standard output.
enum Output {
    /// Writes a line at once, and whole.
    static func say(_ line: String) {
        let bytes = Array((line + "\n").utf8)
        _ = write(1, bytes, bytes.count)
    }

    /// Ends this process with a status that says that it has failed.
    static func exitWithFailure() {
        exit(70)
    }
}
