import SystemCLibrary

/// The system's time zone database.
struct ZoneDatabase: Sendable {
    let directory: String

    /// The folder that `TZDIR` names, as for the C library; by default that of Linux and macOS.
    static var system: ZoneDatabase {
        let named = getenv("TZDIR").map { String(cString: $0) } ?? ""
        return ZoneDatabase(directory: named.isEmpty ? "/usr/share/zoneinfo" : named)
    }

    /// The files of real zones have a few kilobytes.
    private static let longestFile = 65_536

    /// Reads a zone, such as `Europe/Berlin`. `UTC` and `Etc/UTC` need no database.
    ///
    /// - Throws: ``LockError/invalid(_:)``.
    func rules(of zone: String) throws(LockError) -> ZoneRules {
        if zone == "UTC" || zone == "Etc/UTC" { return .utc }
        let quoted = "\"\(excerpt(zone))\""
        let advice = "name a zone of the IANA database, such as Europe/Berlin, or UTC"
        guard Self.isName(zone) else { throw .invalid("\(quoted) is not a time zone; \(advice)") }
        let path = "\(directory)/\(zone)"
        let bytes: [UInt8]
        do {
            bytes = try Descriptor.openForReading(path).contents(atMost: Self.longestFile)
        } catch {
            guard [ENOENT, ENOTDIR, EISDIR].contains(error.code) else {
                throw .invalid("cannot read the time zone \(quoted) in \(directory): \(error.text)")
            }
            guard access("\(directory)/UTC", F_OK) == 0 else {
                let remedy = "install the system's package tzdata"
                throw .invalid("the time zone \(quoted) needs the time zone database in \(directory); \(remedy)")
            }
            // Node reports some zones by their former names, which Debian and Ubuntu have moved to another package.
            let former = "A former name, such as Asia/Calcutta for Asia/Kolkata, may need the package tzdata-legacy"
            throw .invalid("unknown time zone \(quoted); \(advice). \(former)")
        }
        guard let rules = ZoneRules(tzif: bytes) else {
            throw .invalid("\(excerpt(path)) is damaged, counts leap seconds, or is not a time zone; \(advice)")
        }
        return rules
    }

    /// Whether a text stays inside the database, and means the same on every machine.
    private static func isName(_ zone: String) -> Bool {
        let isPlain = zone.unicodeScalars.allSatisfy { scalar in
            scalar.isASCII && (scalar.properties.isAlphabetic || "0123456789/_+-".unicodeScalars.contains(scalar))
        }
        return isPlain && zone.utf8.count <= 128 && !zone.allPathParts.contains("")
            && !["localtime", "posixrules"].contains(zone.lowercased())
    }
}
