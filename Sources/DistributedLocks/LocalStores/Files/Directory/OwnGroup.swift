import CDLockThreads
import SystemCLibrary

/// A group that has only the user of this process. Most Linux systems give each user one, together with the umask 002.
enum OwnGroup {
    /// `nil` if the user has none. Root's group never counts: containers put other users into it.
    static let id: gid_t? = {
        guard geteuid() != 0, let user = SystemUser.current else { return nil }
        let room = UnsafeMutablePointer<CChar>.allocate(capacity: 16_384)
        defer { room.deallocate() }
        var (entry, found) = (group(), UnsafeMutablePointer<group>?.none)
        guard getgrgid_r(user.group, &entry, room, 16_384, &found) == 0, found != nil else { return nil }
        var members: [String] = []
        while let member = entry.gr_mem[members.count] { members.append(String(cString: member)) }
        // A directory service cannot be asked for all its users. There the name of the group has to do.
        let users = [String(cString: entry.gr_name)] + members + localUsers(ofGroup: user.group)
        return users.allSatisfy { $0 == user.name } ? user.group : nil
    }()

    /// The users in `/etc/passwd` with this primary group, which does not list them as members.
    private static func localUsers(ofGroup id: gid_t) -> [String] {
        Descriptor.text(of: "/etc/passwd").split(separator: "\n").compactMap { line in
            let fields = line.split(separator: ":", omittingEmptySubsequences: false)
            return fields.count > 3 && gid_t(fields[3]) == id ? String(fields[0]) : nil
        }
    }

    /// The mode of a file, without the rights of its group if that is the user's own.
    static func mode(of info: stat, at path: String) -> mode_t {
        let groupRights = mode_t(S_IRGRP | S_IWGRP)
        guard info.st_mode & groupRights != 0, info.st_gid == id, !dlock_has_acl(path) else { return info.st_mode }
        return info.st_mode & ~groupRights
    }
}
