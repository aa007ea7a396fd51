package import DistributedLocks
import SystemCLibrary

/// The file that names the default store for all users and services of this machine. Shells, cron, sudo and systemd
/// units share no environment variable, but all of them can read this file.
///
/// Its one line that is neither empty nor a comment (`# …`) is the URL of a store, the absolute path of a folder, or
/// `local`.
package struct StoreFile: Sendable {
    /// The path of the file.
    package let path: String

    /// `/etc/dlock/store`.
    package static let system = StoreFile(path: "/etc/dlock/store")

    private static let maximumLength = 4_096

    /// Makes a file with this path.
    package init(path: String) {
        self.path = path
    }

    /// The text that names the store; `nil` if the file does not exist.
    ///
    /// - Throws: `LockError.invalid` if others could have changed the file, if it cannot be reached, or if it does not
    ///   name exactly one store.
    package func read() throws(LockError) -> String? {
        let what = "the file with the default store"
        if access(path, F_OK) != 0, errno == ENOENT {
            // A local lock in place of the store that was meant would exclude no other machine.
            guard let link = brokenLink else { return nil }
            throw .invalid("cannot open \(what) \(path): \(link) is a dangling link; repair the link, or remove it")
        }
        let bytes = try SmallFile(path, what: what, protection: .unchanged).read(atMost: Self.maximumLength)
        guard bytes.count <= Self.maximumLength, let text = String(validating: bytes, as: UTF8.self) else {
            throw .invalid("\(what) \(path) is longer than \(Self.maximumLength) bytes, or not UTF-8")
        }
        let lines = text.unicodeScalars.split { $0 == "\n" || $0 == "\r" }.map { String($0).withoutUnseenEnds }
        let stores = lines.filter { !$0.isEmpty && $0.unicodeScalars.first != "#" }
        guard let store = stores.first else {
            throw .invalid("\(what) \(path) names no store; write its URL there, or remove the file")
        }
        guard stores.allSatisfy({ $0 == store }) else {
            throw .invalid(
                "\(what) \(path) has more than one store line; keep one (earlier versions use the first), and put # before the others"
            )
        }
        return store
    }

    /// The symbolic link on the path whose target does not exist.
    private var brokenLink: String? {
        var way = path.isAbsolutePath ? "" : "."
        for part in path.pathParts {
            way += "/\(part)"
            var status = stat()
            guard lstat(way, &status) == 0 else { return nil }
            if stat(way, &status) != 0 { return way }
        }
        return nil
    }
}
