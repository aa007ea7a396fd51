import DistributedLocks
import NetworkSupport
import SystemCLibrary

/// The lines `host:port:database:user:password` of a `.pgpass`.
struct PasswordFile {
    let bytes: [UInt8]

    /// The password of the first line that matches. `*` matches anything, and a backslash escapes the next byte.
    func password(host: String, port: String, database: String, user: String) -> String? {
        let hosts = LibpqSettings.socketFolders.contains(host) ? [host, "localhost"] : [host]
        let mark = "\u{FEFF}".utf8
        for var line in bytes.dropFirst(bytes.starts(with: mark) ? mark.count : 0).split(separator: UInt8(ascii: "\n"))
        {
            while line.last == UInt8(ascii: "\r") { line.removeLast() }
            let matches = [hosts, [port], [database], [user]].allSatisfy { wanted in
                let isWildcard = line.starts(with: "*:".utf8)
                return wanted.contains(Self.field(&line)) || isWildcard
            }
            if matches, !line.isEmpty { return Self.field(&line) }
        }
        return nil
    }

    private static func field(_ line: inout ArraySlice<UInt8>) -> String {
        var field: [UInt8] = []
        while let byte = line.popFirst(), byte != UInt8(ascii: ":") {
            field.append(byte == UInt8(ascii: "\\") ? line.popFirst() ?? byte : byte)
        }
        return String(decoding: field, as: UTF8.self)
    }
}

extension PostgresConfiguration {
    /// The password for a server, as it is now.
    func password(for server: ServerName) throws(LockError) -> String? {
        if let credentials { return try credentials.secret.current() }
        guard let passwordFile, access(passwordFile, F_OK) == 0 else { return nil }
        let bytes = try SmallFile(passwordFile, what: "the password file", protection: .secret).read(atMost: 1 << 20)
        let (host, port) = server.hostAndPort
        return PasswordFile(bytes: bytes).password(host: host, port: port, database: database ?? role, user: role)
    }
}
