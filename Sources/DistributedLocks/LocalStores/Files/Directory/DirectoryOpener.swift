import SystemCLibrary

/// Makes, opens and checks one directory.
struct DirectoryOpener {
    let label: String

    func open(_ name: String, in parent: Descriptor?, shown: String) throws(LockError) -> Descriptor {
        let directory: Descriptor
        let info: stat
        do throws(PlatformErrno) {
            let isNew = try make(name, in: parent)
            directory = try Descriptor.open(name, in: parent, O_RDONLY | O_DIRECTORY)
            // The owner, and only the owner, must be able to use the directory, whatever the umask.
            if isNew { _ = directory.withNumber { fchmod($0, 0o700) } }
            info = try directory.attributes()
        } catch {
            throw explain(error, name, parent, shown)
        }
        try check(info, shown)
        return directory
    }

    private func make(_ name: String, in parent: Descriptor?) throws(PlatformErrno) -> Bool {
        do throws(PlatformErrno) {
            _ = try PlatformErrno.check { parent?.withNumber { mkdirat($0, name, 0o700) } ?? mkdir(name, 0o700) }
            return true
        } catch {
            // For a directory that exists, a read-only file system may report either error.
            guard error.code == EEXIST || (error.code == EROFS && kind(of: name, in: parent) != nil) else {
                throw error
            }
            return false
        }
    }

    /// The kind of a directory entry; `nil` if there is none.
    private func kind(of name: String, in parent: Descriptor?) -> mode_t? {
        var info = stat()
        let result = parent?.withNumber { fstatat($0, name, &info, AT_SYMLINK_NOFOLLOW) } ?? lstat(name, &info)
        return result == 0 ? info.kind : nil
    }

    private func check(_ info: stat, _ shown: String) throws(LockError) {
        guard info.st_uid != 0 || info.st_mode & 0o7777 != GroupDirectory.mode else {
            throw denied(
                "\(excerpt(shown)) is writable by other users; to share it with its group, write file://\(PercentCoding.encode(shown, also: "/"))?group=\(info.st_gid)"
            )
        }
        guard info.st_uid == geteuid() else {
            throw denied(
                """
                \(excerpt(shown)) belongs to user \(info.st_uid), not to user \(geteuid()); \
                \(SystemUser.advice(toActAs: info.st_uid)), or choose another directory
                """
            )
        }
        guard info.st_mode & 0o022 == 0 || OwnGroup.mode(of: info, at: shown) & 0o022 == 0 else {
            throw denied(
                "\(excerpt(shown)) is writable by other users; chmod go-w it, or choose another directory"
            )
        }
    }

    private func explain(
        _ error: PlatformErrno,
        _ name: String,
        _ parent: Descriptor?,
        _ shown: String
    ) -> LockError {
        if error.code == EACCES, let home = DirectoryPath.hiddenHome(ofDefault: shown) {
            return denied(
                """
                this process cannot enter its home \(excerpt(home)), as under ProtectHome=, so it cannot share the \
                default directory with its user's other processes; name another directory for all of them
                """
            )
        }
        switch error.code {
        case ENOTDIR, ELOOP:
            let isLink = kind(of: name, in: parent) == S_IFLNK
            guard isLink else { return denied("\(excerpt(shown)) is not a directory; choose a real directory") }
            return denied("\(excerpt(shown)) is a symbolic link; choose a real directory, such as one inside it")
        case ENOENT where shown == DirectoryPath.fallback():
            return .storeFailed(
                store: label,
                reason: "there is no /tmp for the default directory; name a store, or create /tmp"
            )
        case ENOENT:
            return .storeFailed(
                store: label,
                reason: "\(excerpt(shown)) cannot be created: its parent directory does not exist"
            )
        default:
            return LockError(error, trying: "use the directory \(excerpt(shown))", store: label)
        }
    }

    private func denied(_ reason: String) -> LockError { .denied(store: label, reason: reason) }
}
