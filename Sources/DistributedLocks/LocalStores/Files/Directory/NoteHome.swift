import SystemCLibrary

/// Where the notes of a store's directory survive a reboot.
enum NoteHome: Hashable {
    /// The directory itself lasts, or the user has chosen it.
    case itself
    /// Root's default directory is in memory. Its locks must stay there, or they would not exclude those of 0.7.0.
    case copy(String)
    /// The default directory of a user without a home is in `/tmp`.
    case nowhere

    init(of directory: String) {
        if directory == DirectoryPath.fallback() {
            self = .nowhere
        } else if Self.isRoots(directory) {
            // Not `/var/lib/dlock`, which many name as a store, or as the parent of one for a group.
            self = .copy("/var/lib/dlock-notes")
        } else {
            self = .itself
        }
    }

    private static func isRoots(_ directory: String) -> Bool {
        guard let runtime = DirectoryPath.runtimeDirectory else { return false }
        // `/var/run` is a link to `/run`.
        return ["\(runtime)/dlock", "/var\(runtime)/dlock"].contains(directory) && geteuid() == 0
    }

    /// Why notes would not survive a reboot; `nil` if they would.
    var obstacle: String? {
        switch self {
        case .itself: return nil
        case .nowhere: return "a reboot may empty this directory"
        case .copy(let path):
            let place = DirectoryPath.exists(path) ? path : "/" + path.pathParts.dropLast().joined(separator: "/")
            return access(place, W_OK) == 0 ? nil : "a reboot empties this directory, and \(path) cannot be written"
        }
    }
}
