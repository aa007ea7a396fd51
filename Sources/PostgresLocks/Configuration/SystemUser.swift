import SystemCLibrary

/// The entry of this process's user in the user database.
struct SystemUser: Sendable {
    let name: String
    let home: String

    static let current = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 16_384) { room -> SystemUser? in
        var (entry, found) = (passwd(), UnsafeMutablePointer<passwd>?.none)
        guard let start = room.baseAddress, getpwuid_r(geteuid(), &entry, start, room.count, &found) == 0, found != nil
        else { return nil }
        return SystemUser(name: String(cString: entry.pw_name), home: String(cString: entry.pw_dir))
    }
}
