import SystemCLibrary

/// Opens and checks a directory that root has prepared for a group.
struct GroupDirectory {
    let path: String
    /// The name or number.
    let group: String
    let label: String

    /// With the setgid bit, so that all files belong to the group.
    static let mode: mode_t = 0o2770

    /// - Parameter privateEntry: An entry that only private directories have.
    /// - Returns: The directory, and the access to its files.
    /// - Throws: `LockError.denied(store:reason:)` with the command that prepares it.
    func open(without privateEntry: String) throws(LockError) -> (root: Descriptor, files: GroupFiles) {
        guard let id = groupID else {
            throw denied("there is no group \(excerpt(group)); as root, run: groupadd \(Self.quoted(group))")
        }
        do throws(PathCheck.Weakness) {
            var check = PathCheck(user: 0)
            try check.check(parentsOf: path)
        } catch {
            throw unprepared("could be moved by users other than root", canStay: false)
        }
        var info = stat()
        if lstat(path, &info) == 0 { try check(info, id) }
        let root: Descriptor
        do throws(PlatformErrno) {
            root = try Descriptor.open(path, O_RDONLY | O_DIRECTORY)
            info = try root.attributes()
        } catch {
            throw explain(error, isVisible: info.kind == S_IFDIR)
        }
        try check(info, id)
        guard (try? root.attributes(of: privateEntry)) == nil else {
            throw unprepared("has the locks of one user, in \"\(privateEntry)\"", canStay: false)
        }
        return (root, GroupFiles(group: id))
    }

    private func check(_ info: stat, _ id: gid_t) throws(LockError) {
        guard info.kind == S_IFDIR else { throw unprepared("is not a directory", canStay: false) }
        guard !PathCheck(user: 0).trusts(info.st_uid) || info.st_gid != id || info.st_mode & 0o7777 != Self.mode else {
            return
        }
        // The command must not hand other files, such as a home, to the group.
        let isEmpty = (try? Descriptor.open(path, O_RDONLY | O_DIRECTORY).entries().isEmpty) ?? false
        throw unprepared(
            "must belong to root and the group \(excerpt(group)), with mode 2770",
            canStay: isEmpty && info.st_mode & S_ISVTX == 0 || info.st_uid == 0 && info.st_gid == id && id != 0
        )
    }

    private func explain(_ error: PlatformErrno, isVisible: Bool) -> LockError {
        switch error.code {
        case ENOENT: return unprepared("does not exist", canStay: true)
        case EACCES where isVisible:
            let user = Self.quoted(SystemUser.current?.name ?? "USER")
            return denied(
                """
                this process is not in the group \(excerpt(group)); log in again after root has run: \
                usermod -aG \(Self.quoted(group)) \(user)
                """
            )
        case EACCES: return denied("this user cannot enter the directories above \(excerpt(path)); chmod o+x them")
        default: return LockError(error, trying: "use the directory \(excerpt(path))", store: label)
        }
    }

    private func unprepared(_ problem: String, canStay: Bool) -> LockError {
        let usual = "/var/lib/dlock/shared"
        let other = DirectoryPath.exists(usual) || path == usual ? "/var/lib/dlock-\(group)" : usual
        let command = "install -d -o root -g \(Self.quoted(group)) -m 2770 \(Self.quoted(canStay ? path : other))"
        return denied("\(excerpt(path)) \(problem); \(canStay ? "" : "use a new directory; ")as root, run: \(command)")
    }

    private func denied(_ reason: String) -> LockError { .denied(store: label, reason: reason) }

    private var groupID: gid_t? { group.utf8.contains(0) ? nil : gid_t(group) ?? lookUp(group) }

    /// One word for a shell.
    private static func quoted(_ text: String) -> String {
        guard text.isEmpty || PercentCoding.encode(text, also: "/") != text else { return text }
        return "'" + text.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}

private func lookUp(_ name: String) -> gid_t? {
    // The entry lists all members.
    let size = 1 << 20
    let room = UnsafeMutablePointer<CChar>.allocate(capacity: size)
    defer { room.deallocate() }
    var (entry, found) = (group(), UnsafeMutablePointer<group>?.none)
    return getgrnam_r(name, &entry, room, size, &found) == 0 && found != nil ? entry.gr_gid : nil
}
