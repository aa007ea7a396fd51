import SystemCLibrary

/// Opens files in a directory where every member of a group can replace any entry at any time.
///
/// It opens only what each member could write anyway, and nothing that has a second name. It never widens the
/// permissions of an existing file.
struct GroupFiles: Sendable {
    let group: gid_t

    static let mode: mode_t = 0o660
    /// The error for an entry that is not one of the store's files.
    static let refusal = PlatformErrno(code: EMLINK)
    /// The ending of a file that does not have its final name yet.
    static let draftSuffix = ".draft"

    /// The kind of file that the store keeps under a name; `nil` if it has no such name.
    static func kind(of name: String) -> mode_t? {
        let parts = name.split { $0 == "." }
        switch parts.last {
        case "tokens", "swept": return parts.count == 1 ? S_IFREG : nil
        case "lock", "note": return S_IFREG
        case "alive", "starting", "draft", "wake":
            return parts.dropLast().last.flatMap { OwnerID($0) }.map { _ in parts.last == "wake" ? S_IFIFO : S_IFREG }
        default: return nil
        }
    }

    /// The entries of a directory that are not the store's, in order.
    static func strays(in directory: Descriptor) throws(PlatformErrno) -> [String] {
        try directory.entries().filter { $0 != "lost+found" && kind(of: $0) == nil }.sorted()
    }

    /// The first few of some names, for a message.
    static func list(_ names: [String]) -> String {
        let shown = names.prefix(3).map(excerpt)
        let rest = names.count - shown.count
        return shown.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    /// Why an entry is refused, and the remedy; `nil` if it is not, or may still be in the making.
    func defect(of name: String, in directory: Descriptor) -> String? {
        guard let kind = Self.kind(of: name), !name.hasSuffix(Self.draftSuffix), !name.hasSuffix(".starting"),
            let entry = try? directory.attributes(of: name)
        else { return nil }
        guard entry.kind == kind else { return "is no file of the store; remove it" }
        if entry.st_nlink > 1 {
            try? removeDraft(of: entry, in: directory)
            if (try? directory.attributes(of: name))?.st_nlink ?? 0 > 1 {
                return "has a second hard link; remove one that is not the store's"
            }
        }
        return kind == S_IFIFO || isShared(entry, kind) ? nil : "needs chgrp \(group) and chmod 660"
    }

    /// Opens an entry of this kind, such as `S_IFREG`; see ``Descriptor/open(_:in:_:makeRoom:)``.
    func open(
        _ name: String,
        in directory: Descriptor,
        _ flags: Int32,
        kind: mode_t,
        random: RandomSource,
        makeRoom: (() -> Void)?
    ) throws(PlatformErrno) -> Descriptor {
        // Other processes create and remove the file meanwhile, but hardly often in a row.
        for _ in 0..<100 {
            guard let entry = try directory.attributes(of: name) else {
                guard flags & O_CREAT != 0 else { throw PlatformErrno(code: ENOENT) }
                try create(name, as: "\(OwnerID(from: random))\(Self.draftSuffix)", in: directory, makeRoom)
                continue
            }
            guard isShared(entry, kind) else { throw Self.refusal }
            guard entry.st_nlink <= 1 else {
                try removeDraft(of: entry, in: directory)
                continue
            }
            do throws(PlatformErrno) {
                let file = try Descriptor.open(name, in: directory, flags & ~O_CREAT | O_NOCTTY, makeRoom: makeRoom)
                let info = try file.attributes()
                if FileIdentity(info) == FileIdentity(entry), isShared(info, kind), info.st_nlink <= 1 { return file }
            } catch  where error.code == ENOENT {}
        }
        throw Self.refusal
    }

    private func isShared(_ info: stat, _ kind: mode_t) -> Bool {
        info.kind == kind && info.st_mode & (S_ISUID | Self.mode) == Self.mode && info.st_gid == group
    }

    /// The file gets its name only when it has its mode, so that a umask locks no member out, even after a crash.
    private func create(
        _ name: String,
        as draft: String,
        in directory: Descriptor,
        _ makeRoom: (() -> Void)?
    ) throws(PlatformErrno) {
        let file = try Descriptor.open(draft, in: directory, O_WRONLY | O_CREAT | O_EXCL, makeRoom: makeRoom)
        defer { try? directory.remove(draft) }
        try file.setMode(Self.mode)
        // Against cleaners. Another member could not set it later.
        try? file.setMode(Self.mode | S_ISVTX)
        do throws(PlatformErrno) {
            _ = try PlatformErrno.check { directory.withNumber { linkat($0, draft, $0, name, 0) } }
        } catch  where error.code == EEXIST || error.code == ENOENT {}
    }

    /// Completes the creation of a file, whose creator may have died.
    private func removeDraft(of entry: stat, in directory: Descriptor) throws(PlatformErrno) {
        for name in try directory.entries() where name.hasSuffix(Self.draftSuffix) {
            if try directory.attributes(of: name).map(FileIdentity.init) == FileIdentity(entry) {
                try directory.remove(name)
            }
        }
    }
}
