import SystemCLibrary

/// The directory of a ``FileStore``, checked and open: only its owner or its group can have put files there.
///
/// The directory of a group has no subdirectories, since members could move them.
package final class LockDirectory: Sendable {
    /// The absolute path.
    let path: String
    /// The store's label, for messages.
    let label: String
    /// The directory itself, with a shared `flock`: systemd-tmpfiles leaves locked files alone
    /// (https://www.freedesktop.org/software/systemd/man/latest/tmpfiles.d.html#Age).
    let root: Descriptor
    /// The directory of lock files.
    let locks: Descriptor
    /// The directory of the sessions' files.
    let sessions: Descriptor
    /// `nil` for a private directory.
    let group: GroupFiles?
    let random: RandomSource

    static let locksName = "locks"
    static let sessionsName = "sessions"

    /// Opens the directory at `path`, and makes it if only its last component is missing.
    ///
    /// - Parameters:
    ///   - path: An absolute path without a trailing slash.
    ///   - groupName: The group that shares it.
    ///   - label: The store's label.
    ///   - random: The source of temporary names.
    ///   - probe: Finds the kind of file system.
    /// - Throws: `LockError.denied(store:reason:)` if another user could have changed the directory, or owns it;
    ///   `LockError.unsupported(store:feature:)` on a network file system; `LockError.storeFailed(store:reason:)` or
    ///   `LockError.invalid(_:)` for other failures.
    package init(
        path: String,
        group groupName: String?,
        label: String,
        random: RandomSource,
        probe: @Sendable (Descriptor) -> FileSystemKind
    ) throws(LockError) {
        self.path = path
        self.label = label
        let opener = DirectoryOpener(label: label)
        self.random = random
        if let groupName {
            let opened = try GroupDirectory(path: path, group: groupName, label: label).open()
            (root, group) = (opened.root, opened.files)
        } else {
            try Self.checkWay(to: path, label: label)
            if !DirectoryPath.exists(path) { try DirectoryPath.makeParents(ofDefault: path, store: label) }
            (root, group) = (try opener.open(path, in: nil, shown: path), nil)
        }
        if let reason = probe(root).reason { throw .unsupported(store: label, feature: reason) }
        locks = groupName != nil ? root : try opener.open(Self.locksName, in: root, shown: path + "/" + Self.locksName)
        sessions =
            groupName != nil
            ? root : try opener.open(Self.sessionsName, in: root, shown: path + "/" + Self.sessionsName)
        keepFromAging()
    }

    /// Checks that no other user can move or replace a directory above `path`, and that the user's processes share it.
    static func checkWay(to path: String, label: String) throws(LockError) {
        if let reason = HardenedService.objection(to: path) { throw .denied(store: label, reason: reason) }
        do throws(PathCheck.Weakness) {
            var check = PathCheck()
            try check.check(parentsOf: path)
        } catch {
            throw .denied(store: label, reason: error.reason)
        }
    }

    /// Tries again to take the lock that protects the directory from cleaners; does nothing if it is held.
    func keepFromAging() {
        _ = try? root.tryLock(exclusive: false)
    }

    /// Touches the directories, so that cleaners do not remove them as old files.
    func touch() {
        for directory in [root, locks, sessions] { directory.touch() }
    }

    /// The paths that must not be moved while the directory is in use: its own, and those of all its parents.
    var placesToWatch: [String] {
        var paths = group != nil ? [] : ["\(path)/\(Self.locksName)", "\(path)/\(Self.sessionsName)"]
        var rest = path.pathParts[...]
        while !rest.isEmpty {
            paths.append("/" + rest.joined(separator: "/"))
            rest = rest.dropLast()
        }
        return paths
    }

    /// The path of a lock file, for messages.
    func path(ofLock fileName: String) -> String { path(of: fileName, in: Self.locksName) }

    /// The path of a session's file, for messages.
    func path(ofSession fileName: String) -> String { path(of: fileName, in: Self.sessionsName) }

    private func path(of fileName: String, in subdirectory: String) -> String {
        group == nil ? "\(path)/\(subdirectory)/\(fileName)" : "\(path)/\(fileName)"
    }

    /// Whether the path still leads to these directories: they have not been removed, renamed or replaced.
    var isInPlace: Bool {
        var info = stat()
        guard lstat(path, &info) == 0 else { return false }
        return (try? root.attributes()).map(FileIdentity.init) == FileIdentity(info)
            && (group != nil || holds(locks, Self.locksName) && holds(sessions, Self.sessionsName))
    }

    private func holds(_ directory: Descriptor, _ name: String) -> Bool {
        guard let found = try? root.attributes(of: name), let own = try? directory.attributes() else { return false }
        return FileIdentity(found) == FileIdentity(own)
    }

    /// The error for a failed system call on a file of the directory.
    func explain(_ error: PlatformErrno, trying action: String, _ path: String) -> LockError {
        LockError(error, trying: "\(action) \(path)", store: label)
    }

    /// Runs system calls on a file in the directory of lock files, and explains their failure.
    func trying<Result>(
        _ action: String,
        _ fileName: String,
        _ calls: () throws(PlatformErrno) -> Result
    ) throws(LockError) -> Result {
        do { return try calls() } catch { throw explain(error, trying: action, path(ofLock: fileName)) }
    }
}
