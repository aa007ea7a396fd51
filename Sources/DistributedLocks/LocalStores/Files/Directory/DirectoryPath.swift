import SystemCLibrary

/// Paths of the directories of ``FileStore``s.
enum DirectoryPath {
    /// Makes a path absolute, and removes slashes at its end.
    ///
    /// - Throws: `LockError.invalid(_:)` if it is empty, or has a zero byte in it.
    static func absolute(_ path: String) throws(LockError) -> String {
        guard !path.isEmpty else { throw .invalid("the directory of a file store must not be empty") }
        guard !path.utf8.contains(0) else {
            throw .invalid("the directory of a file store must not contain a zero byte")
        }
        var result = path.isAbsolutePath ? path : try current() + "/" + path
        while result.utf8.count > 1, result.endsWithSlash { result.unicodeScalars.removeLast() }
        guard result != "/" else { throw .invalid("the directory of a file store must not be the root directory") }
        return result
    }

    private static func current() throws(LockError) -> String {
        let path = getcwd(nil, 0)
        defer { free(path) }
        // The kernel puts `(unreachable)` before the path of an unreachable directory.
        guard let path, path.pointee == CChar(bitPattern: UInt8(ascii: "/")) else {
            throw .invalid("the current directory is not known, so the directory of a file store must begin with /")
        }
        return String(cString: path)
    }

    /// Whether a path exists, or that is not known.
    static func exists(_ path: String) -> Bool {
        var info = stat()
        return lstat(path, &info) == 0 || errno != ENOENT
    }

    /// The directories between a user's home and the default directory. They are made if they are missing.
    static let stateComponents = [".local", "state"]

    /// The user's home in the user database, not in the environment, if locks can be kept there: it has to belong to
    /// the user, and to be on a local file system.
    ///
    /// A hidden home counts too, and its use then fails. In another directory this process would run beside the user's
    /// other processes.
    static func usableHome() -> String? {
        guard let home = SystemUser(id: geteuid())?.home, home.isAbsolutePath, home != "/" else { return nil }
        do throws(PlatformErrno) {
            let file = try Descriptor.open(home, O_RDONLY | O_DIRECTORY)
            let isOwn = try file.attributes().st_uid == geteuid()
            return isOwn && FileSystemKind.probe(file) == .local ? home : nil
        } catch {
            return error.code == EACCES && isHidden(home) ? home : nil
        }
    }

    /// Whether this process cannot enter a home in which other processes of its user may keep locks.
    private static func isHidden(_ home: String) -> Bool {
        var info = stat()
        guard stat(home + "/.", &info) != 0, errno == EACCES else { return false }
        // The directory that this process cannot enter: the home, or one of its parents.
        var parts = home.pathParts[...]
        while !parts.isEmpty, lstat("/" + parts.joined(separator: "/"), &info) != 0 { parts = parts.dropLast() }
        // systemd covers a path with a directory that has no permissions at all. Any other one of another user is
        // closed to all processes of this user.
        if info.st_uid != geteuid(), info.st_mode & 0o777 != 0 { return false }
        // A network home may be closed to a process without a login, and never has the locks.
        return FileSystemKind.probe(nearest: home) == .local
    }

    /// The hidden home that `path` lies in, if `path` is the default directory.
    static func hiddenHome(ofDefault path: String) -> String? {
        guard let home = usableHome(), path == stateDirectory(in: home), isHidden(home) else { return nil }
        return home
    }

    /// Makes the parents of the default directory, if `path` is the default directory.
    static func makeParents(ofDefault path: String, store: String) throws(LockError) {
        guard path == standard(), let home = usableHome(), path == stateDirectory(in: home) else { return }
        var parent = home
        for component in stateComponents {
            parent += "/" + component
            do throws(PlatformErrno) {
                _ = try PlatformErrno.check { mkdir(parent, 0o700) }
            } catch {
                if !exists(parent) { throw LockError(error, trying: "create \(excerpt(parent))", store: store) }
            }
        }
    }
}

extension DirectoryPath {
    /// Root's directory for state that ends with a reboot; `nil` if the system has no such place that only root can
    /// write to. `/var/run` of macOS is writable for a group.
    #if canImport(Darwin)
        static let runtimeDirectory: String? = nil
    #else
        static let runtimeDirectory: String? = "/run"
    #endif

    /// The default directory of stores; see ``FileStore/defaultDirectory()``.
    static func standard(
        user: uid_t = geteuid(),
        runtimeDirectory: String? = runtimeDirectory,
        home: () -> String? = usableHome
    ) -> String {
        // It does not depend on the environment or on a login, since the cron jobs and shells of a user have to share
        // it. XDG_RUNTIME_DIR is not set for cron jobs, and exists only while the user is logged in; sudo and cron
        // change HOME and XDG_STATE_HOME. macOS cleans the user's temporary directory.
        var info = stat()
        if user == 0, let runtimeDirectory {
            if stat(runtimeDirectory, &info) == 0, info.kind == S_IFDIR { return runtimeDirectory + "/dlock" }
        } else if let home = home() {
            return stateDirectory(in: home)
        }
        return fallback(user: user)
    }

    /// The default directory of a user without a usable home.
    static func fallback(user: uid_t = geteuid()) -> String { "/tmp/dlock-\(user)" }

    private static func stateDirectory(in home: String) -> String {
        ([home] + stateComponents + ["dlock"]).joined(separator: "/")
    }
}
