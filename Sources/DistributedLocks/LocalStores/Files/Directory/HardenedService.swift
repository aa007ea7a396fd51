import SystemCLibrary

/// Detects a service of systemd that would get another default directory than the other processes of its user.
enum HardenedService {
    /// Why this process must not use `path`; `nil` unless that is the default directory of such a service.
    static func objection(to path: String) -> String? {
        guard path == DirectoryPath.fallback(), getenv("INVOCATION_ID") != nil, path == DirectoryPath.standard(),
            let cause = hasEmptyHome
                ? "sees no home (ProtectHome=)" : hasOwnTmp ? "has its own /tmp (PrivateTmp=)" : nil
        else { return nil }
        return """
            this service \(cause), so its default directory would not exclude its user's other processes; name one \
            store for all of them, such as a directory below /var/lib
            """
    }

    /// `ProtectHome=tmpfs` covers the homes with an empty file system that is read-only.
    private static var hasEmptyHome: Bool {
        guard let home = SystemUser(id: geteuid())?.home, !DirectoryPath.exists(home) else { return false }
        var parts = home.pathParts.dropLast()
        while !parts.isEmpty, !DirectoryPath.exists("/" + parts.joined(separator: "/")) { parts = parts.dropLast() }
        let parent = "/" + parts.joined(separator: "/")
        var mount = statvfs()
        return parent != "/" && MountTable.source(at: parent, mounts: MountTable.own)?.directory == "/"
            && statvfs(parent, &mount) == 0 && mount.isReadOnly
    }

    /// Whether the service manager sees another `/tmp`. If it is hidden (`ProtectProc=`), any mount there counts.
    private static var hasOwnTmp: Bool {
        let managers = Descriptor.text(of: "/proc/1/mountinfo")
        guard let own = MountTable.source(at: "/tmp", mounts: MountTable.own) else { return false }
        // `ReadWritePaths=` mounts the common directory on itself.
        return own.directory != "/tmp" && own != MountTable.source(at: "/tmp", mounts: managers)
    }
}
