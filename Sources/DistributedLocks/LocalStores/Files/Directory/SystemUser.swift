import SystemCLibrary

/// An entry of the user database.
package struct SystemUser: Sendable {
    package let name: String
    package let home: String
    /// The primary group.
    let group: gid_t

    /// The user of this process.
    package static let current = SystemUser(id: geteuid())

    /// For a message about another user's directory.
    static func advice(toActAs id: uid_t) -> String {
        let name = SystemUser(id: id).map { printable($0.name) } ?? "'#\(id)'"
        return "to use that user's locks, run sudo -u \(name) dlock …"
    }

    init?(id: uid_t) {
        let room = UnsafeMutablePointer<CChar>.allocate(capacity: 16_384)
        defer { room.deallocate() }
        var (entry, found) = (passwd(), UnsafeMutablePointer<passwd>?.none)
        guard getpwuid_r(id, &entry, room, 16_384, &found) == 0, found != nil else { return nil }
        (name, home) = (String(cString: entry.pw_name), entry.pw_dir.map { String(cString: $0) } ?? "")
        group = entry.pw_gid
    }
}
