import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// Finds a password in the contents of a `.pgpass`, whose lines are `host:port:database:user:password`.
///
/// As in libpq, the first matching line counts, and `localhost` also matches a socket in a default folder.
struct PasswordFile {
    let bytes: [UInt8]

    /// The password of the first line that matches. `*` matches anything, and a backslash escapes the next byte.
    func password(host: String, port: String, database: String, user: String) -> String? {
        let hosts = LibpqSettings.socketFolders.contains(host) ? [host, "localhost"] : [host]
        for var line in bytes.split(separator: UInt8(ascii: "\n")).map(\.withoutMarkAndLineEnds) {
            let matches = [hosts, [port], [database], [user]].allSatisfy { wanted in
                let isWildcard = line.starts(with: "*:".utf8)
                return wanted.contains(Self.field(&line)) || isWildcard
            }
            if matches, !line.isEmpty { return Self.field(&line) }
        }
        return nil
    }

    /// Removes the next field and its colon from the line, and returns the field without its escapes.
    private static func field(_ line: inout ArraySlice<UInt8>) -> String {
        var field: [UInt8] = []
        while let byte = line.popFirst(), byte != UInt8(ascii: ":") {
            field.append(byte == UInt8(ascii: "\\") ? line.popFirst() ?? byte : byte)
        }
        return String(decoding: field, as: UTF8.self)
    }
}

extension PostgresConfiguration {
    /// The current password for a server: that of the credentials, or else from the password file, which is reread.
    func password(for server: ServerName) throws(LockError) -> String? {
        if let credentials { return try credentials.secret.current() }
        guard let passwordFile, access(passwordFile, F_OK) == 0 else { return nil }
        let bytes = try SmallFile(passwordFile, what: "the password file", protection: .secret).read(atMost: 1 << 20)
        let (host, port) = server.hostAndPort
        return PasswordFile(bytes: bytes).password(host: host, port: port, database: database ?? role, user: role)
    }
}
