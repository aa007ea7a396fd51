/// What `dlock --version` prints.
enum VersionText {
    static let version = "0.8.0"

    /// The version alone in the first line, for scripts; then the commit, if the build has named one.
    ///
    /// - Parameter commit: Its first seven hexadecimal digits as a number; 0 for none.
    /// - Returns: One or two lines.
    static func text(commit: UInt32) -> String {
        commit == 0 ? version : "\(version)\ncommit \(commit.hexadecimal(digits: 7))"
    }
}
