import SystemCLibrary

/// Opens and checks a directory that root has prepared for a group.
struct GroupDirectory {
    let path: String
    /// The name or number.
    let group: String
    let label: String

    /// With the setgid bit, so that all files belong to the group.
    static let mode: mode_t = 0o2770

    /// - Returns: The directory, and the access to its files.
    /// - Throws: `LockError.denied(store:reason:)` with the command that prepares it.
    func open() throws(LockError) -> (root: Descriptor, files: GroupFiles) {
        guard let id = groupID else {
            throw denied(
                "there is no group \(excerpt(group)); correct the name, or as root, run: groupadd \(Self.quoted(group))"
            )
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
        // A team's own folder has the same mode.
        if !Self.isGroupStore(root) { try refuseOtherFiles(in: root) }
        return (root, GroupFiles(group: id))
    }

    /// Whether a group's store has used the directory.
    private static func isGroupStore(_ root: Descriptor) -> Bool {
        let wasPrivate = (try? root.attributes(of: "locks"))?.kind == S_IFDIR
        if wasPrivate { return false }
        if (try? root.attributes(of: "swept")) != nil { return true }
        // Version 0.3.0 removes that stamp at times. No version removes the token floor, which has sixteen bytes.
        guard let floor = try? root.attributes(of: "tokens") else { return false }
        return floor.kind == S_IFREG && floor.st_size == 16
    }

    private func refuseOtherFiles(in root: Descriptor) throws(LockError) {
        let strays: [String]
        do throws(PlatformErrno) {
            strays = try GroupFiles.strays(in: root)
        } catch {
            throw explain(error, isVisible: true)
        }
        if strays.isEmpty { return }
        throw unprepared(
            """
            has other files, or has been a private store: \(GroupFiles.list(strays)) (if the group already locks \
            there, just move these out)
            """,
            canStay: false
        )
    }

    private var hasNoOtherFiles: Bool {
        let strays = try? GroupFiles.strays(in: Descriptor.open(path, O_RDONLY | O_DIRECTORY))
        return strays?.isEmpty ?? false
    }

    private func check(_ info: stat, _ id: gid_t) throws(LockError) {
        guard info.kind != S_IFLNK else { throw denied("\(excerpt(path)) is a symbolic link; name its target") }
        guard info.kind == S_IFDIR else { throw unprepared("is not a directory", canStay: false) }
        let isPrepared = PathCheck(user: 0).trusts(info.st_uid) && info.st_mode & 0o7777 == Self.mode
        guard !isPrepared || info.st_gid != id else { return }
        throw unprepared(
            isPrepared
                ? "is prepared for the group \(info.st_gid), which the URL should name if it is in use"
                : "must belong to root and the group \(excerpt(group)), with mode 2770",
            // The command must not hand other files to the group, or a directory like /tmp.
            canStay: hasNoOtherFiles && info.st_mode & 0o1002 != 0o1002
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
        case EACCES:
            let parents = (1...path.pathParts.count).map { "/" + path.pathParts.prefix($0).joined(separator: "/") }
            let closed: String = parents.first { access($0, X_OK) != 0 } ?? path
            return denied("this user cannot enter \(excerpt(closed)); as root, run: chmod o+x \(Self.quoted(closed))")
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
