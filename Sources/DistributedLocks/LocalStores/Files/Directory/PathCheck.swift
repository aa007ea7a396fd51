package import SystemCLibrary

/// Checks that only root and the user can move or replace a file or directory. Each directory and each symbolic link on
/// the path has to belong to one of the two, and must not be writable by others, unless only the owners of its entries
/// can move these (the sticky bit), it is mounted read-only, or it is a volume of this pod.
package struct PathCheck {
    /// A weakness of a directory or link on the path.
    package enum Weakness: Error, Hashable {
        /// Other users than its owner can write to this directory.
        case writable(String)
        /// This component belongs to a user who is neither root nor ours.
        case foreign(String, owner: uid_t)
        /// The path to here has more symbolic links than are followed.
        case tooManyLinks(String)
    }

    private var trusted: Set<uid_t>
    private let trustsOwnGroup: Bool
    private var linksLeft = 40

    /// A check for the user of this process.
    package init() { self.init(user: geteuid()) }

    init(user: uid_t) {
        trusted = [0, user]
        trustsOwnGroup = user == geteuid()
        // In a container the machine's root user may not be visible as such; the owner of `/` can change every file
        // anyway.
        var root = stat()
        if lstat("/", &root) == 0 { trusted.insert(root.st_uid) }
    }

    /// Whether files of this user can be trusted: root's, or those of the user of this process.
    package func trusts(_ user: uid_t) -> Bool { trusted.contains(user) }

    /// Checks everything above the last component of an absolute path. A component that does not exist is no error
    /// here: opening the path reports it.
    package mutating func check(parentsOf path: String) throws(Weakness) {
        let components = path.pathParts.dropLast()
        _ = try follow(components.map(String.init), from: "")
    }

    /// Checks everything above a file, and above each file that symbolic links lead to on the way. The file itself is
    /// not checked, since that is done without a race only once it is open.
    package mutating func check(wayTo path: String) throws(Weakness) {
        try check(parentsOf: path)
        var info = stat()
        guard lstat(path, &info) == 0, info.st_mode & S_IFMT == S_IFLNK else { return }
        guard trusted.contains(info.st_uid) else { throw .foreign(path, owner: info.st_uid) }
        guard let target = try target(of: path) else { return }
        let parent = path.pathParts.dropLast().map { "/" + $0 }.joined()
        try check(wayTo: target.isAbsolutePath ? target : "\(parent)/\(target)")
    }

    /// Where a symbolic link leads; `nil` if it cannot be read.
    private mutating func target(of link: String) throws(Weakness) -> String? {
        linksLeft -= 1
        guard linksLeft > 0 else { throw .tooManyLinks(link) }
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let length = readlink(link, &buffer, buffer.count)
        guard length > 0 else { return nil }
        return String(decoding: buffer.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// - Returns: The directory where the components lead, without links; `nil` if it does not exist.
    private mutating func follow(_ components: [String], from start: String) throws(Weakness) -> String? {
        var directory = start
        try check("/")
        for component in components where component != "." && !component.isEmpty {
            if component == ".." {
                directory = directory.pathParts.dropLast().map { "/" + $0 }.joined()
                continue
            }
            let path = directory + "/" + component
            var info = stat()
            guard lstat(path, &info) == 0 else { return nil }
            if info.st_mode & S_IFMT == S_IFLNK {
                guard let next = try follow(link: path, info, in: directory) else { return nil }
                directory = next
            } else {
                try check(path)
                directory = path
            }
        }
        return directory
    }

    private mutating func follow(link path: String, _ info: stat, in directory: String) throws(Weakness) -> String? {
        guard trusted.contains(info.st_uid) else { throw .foreign(path, owner: info.st_uid) }
        guard let target = try target(of: path) else { return nil }
        let start = target.isAbsolutePath ? "" : directory
        return try follow(target.pathParts.map(String.init), from: start)
    }

    private func check(_ path: String) throws(Weakness) {
        var info = stat()
        guard lstat(path, &info) == 0 else { return }
        guard trusted.contains(info.st_uid) else { throw .foreign(path, owner: info.st_uid) }
        guard info.st_mode & 0o022 != 0, info.st_mode & S_ISVTX == 0 else { return }
        if trustsOwnGroup, OwnGroup.mode(of: info, at: path) & 0o022 == 0 { return }
        guard Self.isReadOnly(path) || info.st_uid == 0 && Self.isVolumeOfPod(path) else { throw .writable(path) }
    }

    /// Kubernetes opens a volume to all users of its pod, and the pod is the security boundary. Such a volume is a whole
    /// file system, or the kubelet's directory for an `emptyDir`. Any other directory of the host has other users too.
    private static func isVolumeOfPod(_ path: String) -> Bool {
        guard getenv("KUBERNETES_SERVICE_HOST") != nil, path != "/",
            let source = MountTable.source(at: path, mounts: MountTable.own)
        else { return false }
        return source.directory == "/" || source.directory.contains("/volumes/kubernetes.io~empty-dir/")
    }

    private static func isReadOnly(_ path: String) -> Bool {
        var mount = statvfs()
        return statvfs(path, &mount) == 0 && mount.isReadOnly
    }
}

extension statvfs {
    /// Whether the file system is mounted read-only. Then modes let no user write: a Kubernetes ConfigMap has mode 777.
    package var isReadOnly: Bool { f_flag & UInt(ST_RDONLY) != 0 }
}
