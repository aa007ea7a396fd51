import SystemCLibrary

/// Opens and creates all files of the store that keeps locks in a folder. Each file gets the right mode, whatever the
/// umask: private to the user, or shared if the store is for a Unix `group`.
///
/// A member of that group can replace any entry of the folder at any time. So with a group, a file is checked before it
/// is trusted or its mode is changed; `GroupFiles` does that for existing files.
extension LockDirectory {
    private var mode: mode_t { group == nil ? 0o600 : GroupFiles.mode }

    /// Opens a file that other processes use too; see ``Descriptor/open(_:in:_:makeRoom:)``.
    func open(
        _ name: String,
        in parent: Descriptor,
        _ flags: Int32,
        kind: mode_t = S_IFREG,
        makeRoom: (() -> Void)? = nil
    ) throws(PlatformErrno) -> Descriptor {
        let flags = flags | O_NONBLOCK
        guard let group else { return try Descriptor.openUntimed(name, in: parent, flags, makeRoom: makeRoom) }
        return try group.open(name, in: parent, flags, kind: kind, random: random, makeRoom: makeRoom)
    }

    /// Gives a file from ``open(_:in:_:kind:makeRoom:)`` the rights that the umask has removed.
    func repairMode(of file: Descriptor, _ info: stat) throws(PlatformErrno) {
        if group == nil, info.st_mode & 0o777 != mode { try file.setMode(mode) }
    }

    /// Sets the sticky bit on a file that must outlast idle times: systemd-tmpfiles then leaves it, however old it is.
    ///
    /// That may fail, and the file still works: only its owner and root may do it, and on macOS only root.
    func protectFromCleaners(_ file: Descriptor) {
        guard let info = try? file.attributes(), info.isUnprotectedFile else { return }
        try? file.setMode(mode | S_ISVTX)
    }

    /// Creates a file under a name that no other process opens yet, such as a draft that is renamed later.
    func create(_ name: String, in parent: Descriptor, makeRoom: (() -> Void)? = nil) throws(PlatformErrno)
        -> Descriptor
    {
        let file = try Descriptor.open(name, in: parent, O_RDWR | O_CREAT | O_EXCL, makeRoom: makeRoom)
        try file.setMode(mode)
        return file
    }

    /// Creates the named pipe on which a session (one open store in one process) gets the messages of other sessions.
    func createPipe(_ name: String) throws(PlatformErrno) -> Descriptor {
        _ = try PlatformErrno.check { sessions.withNumber { mkfifoat($0, name, 0o600) } }
        // A member of the group may have replaced the new pipe, or linked another file to its name.
        let isNew = { (info: stat) in info.kind == S_IFIFO && info.st_uid == geteuid() && info.st_nlink <= 1 }
        guard let entry = try sessions.attributes(of: name) else { throw PlatformErrno(code: ENOENT) }
        guard isNew(entry) else { throw GroupFiles.refusal }
        if entry.st_mode & 0o600 != 0o600, group == nil || geteuid() != 0 {
            // The umask has removed even the owner's rights.
            let flags = group == nil ? 0 : AT_SYMLINK_NOFOLLOW
            _ = try PlatformErrno.check { sessions.withNumber { fchmodat($0, name, 0o600, flags) } }
        }
        let pipe = try Descriptor.openUntimed(name, in: sessions, O_RDWR | O_NONBLOCK | O_NOCTTY)
        guard group != nil else { return pipe }
        // The entry may also have been replaced between the check above and the open.
        let info = try pipe.attributes()
        guard isNew(info), FileIdentity(info) == FileIdentity(entry) else { throw GroupFiles.refusal }
        try pipe.setMode(mode)
        return pipe
    }
}
