import DistributedLocks
import SystemCLibrary

/// The URL of a folder (RFC 8089): `file:///folder`, `file://host/folder`, `file:/folder`.
struct FileURL: Hashable, Sendable {
    /// The host; empty for this machine.
    let host: String
    /// The absolute path, without a slash at its end.
    let path: String
    /// The value of the only option, `?group=`.
    private(set) var group: String?

    /// Whether the folder is on this machine.
    var isLocal: Bool { host.isEmpty || host.lowercased() == "localhost" }

    /// Reads a URL whose scheme is `file`; `nil` if the text is not the URL of a folder, or is that of the root folder.
    init?(_ text: String) {
        // By scalars and not by characters: see `ServerURL`.
        var rest = Substring(text).unicodeScalars
        guard let colon = rest.firstIndex(of: ":"), String(rest[..<colon]).lowercased() == "file" else { return nil }
        rest = rest[rest.index(after: colon)...]
        if rest.starts(with: "//".unicodeScalars) {
            rest = rest.dropFirst(2)
            host = String(rest.prefix { $0 != "/" })
            rest = rest.dropFirst(host.unicodeScalars.count)
        } else {
            host = ""
        }
        if let mark = rest.firstIndex(of: "?") {
            let (query, start) = (String(rest[mark...]).withoutUnseenEnds.unicodeScalars, "?group=".unicodeScalars)
            let value = query.dropFirst(start.count)
            guard query.starts(with: start), !value.isEmpty, !value.contains(where: "?&#".unicodeScalars.contains),
                let name = PercentCoding.decode(Substring(value))
            else { return nil }
            (group, rest) = (name, rest[..<mark])
        }
        guard !rest.contains("#"), let decoded = PercentCoding.decode(Substring(rest)),
            decoded.isAbsolutePath
        else { return nil }
        guard let path = Self.absolutePath(decoded), path != "/" else { return nil }
        self.path = path
    }

    /// The URL of a folder of this machine.
    ///
    /// - Parameter path: The absolute path.
    /// - Returns: The URL, in ASCII.
    static func text(of path: String) -> String {
        "file://" + PercentCoding.encode(path, also: "/!$&'()*+,=:@")
    }

    /// The path from the root, without empty parts and single dots. Double dots stay, since their meaning depends on
    /// links.
    ///
    /// - Returns: `nil` for a relative path if the current folder has been removed, or is not known.
    static func absolutePath(_ path: String) -> String? {
        guard let whole = path.isAbsolutePath ? path : currentFolder.map({ "\($0)/\(path)" }) else { return nil }
        return "/" + whole.pathParts.filter { $0 != "." }.joined(separator: "/")
    }

    /// Whether a path does not exist, though its parent folder does.
    static func isMissing(_ path: String) -> Bool {
        var status = stat()
        guard lstat(path, &status) != 0, errno == ENOENT else { return false }
        let parent = path.unicodeScalars.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
        return parent.isEmpty || stat(parent, &status) == 0
    }

    private static var currentFolder: String? {
        guard let folder = getcwd(nil, 0) else { return nil }
        defer { free(folder) }
        // The kernel marks a folder outside of this process's root as unreachable.
        let path = String(cString: folder)
        return path.isAbsolutePath ? path : nil
    }
}
