import SystemCLibrary

extension SmallFile {
    /// Refuses a file that others could have changed or replaced, and a secret that others can read.
    func checkProtection(_ status: stat, _ descriptor: Int32) throws(LockError) {
        var way = PathCheck()
        let owner: FileTrust.Owner =
            switch status.st_uid {
            case geteuid(): .user
            case let user where way.trusts(user): .root
            case let user: .other(user)
            }
        var mount = statvfs()
        let isReadOnly = fstatvfs(descriptor, &mount) == 0 && mount.isReadOnly
        let trust = FileTrust(
            owner: geteuid() == 0 && owner == .user ? .root : owner,
            mode: OwnGroup.mode(of: status, at: path),
            isMountedSecret: isReadOnly && Self.isInMemory(descriptor),
            isReadOnly: isReadOnly
        )
        if let objection = trust.objection(to: path, isSecret: protection == .secret) {
            throw .invalid("\(what) \(path) \(objection)")
        }
        do throws(PathCheck.Weakness) {
            try way.check(wayTo: absolutePath)
        } catch {
            throw .invalid("\(what) \(path) may be replaced by others: \(Self.explain(error))")
        }
    }

    private var absolutePath: String {
        guard !path.isAbsolutePath, let folder = getcwd(nil, 0) else { return path }
        defer { free(folder) }
        return "\(String(cString: folder))/\(path)"
    }

    private static func explain(_ weakness: PathCheck.Weakness) -> String {
        switch weakness {
        case .writable(let folder): "they can write to \(folder); run: chmod go-w \(folder)"
        case .foreign(let folder, let user):
            "\(folder) belongs to user \(user); move the file to a path whose folders all belong to root or to you"
        case .tooManyLinks(let link): "too many symbolic links lead to \(link); use a path with fewer links"
        }
    }

    /// Whether the file lies on a file system in memory.
    private static func isInMemory(_ descriptor: Int32) -> Bool {
        #if os(Linux)
            let type = MountTable.type(
                fileInfo: Descriptor.text(of: "/proc/self/fdinfo/\(descriptor)"),
                mounts: Descriptor.text(of: "/proc/self/mountinfo")
            )
            return type == "tmpfs" || type == "ramfs"
        #else
            return false
        #endif
    }
}
