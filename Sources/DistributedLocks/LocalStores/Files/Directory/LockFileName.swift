/// The names of lock files.
///
/// Different lock names have different files, also on file systems that ignore case, and no name leaves the directory.
/// Every byte except `a`–`z`, `0`–`9`, `.`, `_` and `-` is written as `%` and two hexadecimal digits, and so is a
/// leading dot. A name that is too long for a file system is cut, and ends in `~` and a hash of the whole name. The
/// file also contains the full name, so that two names with one file are noticed.
package enum LockFileName {
    /// The ending of all lock files.
    package static let suffix = ".lock"
    /// Longer encodings are cut. File systems allow 255 bytes.
    static let maximumLength = 200
    /// How much of a longer name stays readable.
    static let prefixLength = 120

    /// The name of the file of `name`.
    package static func encode(_ name: LockName) -> String { stem(of: name) + suffix }

    /// The beginning of the names of all files of `name`.
    static func stem(of name: LockName) -> String {
        let encoded = percentEncoded(name.bytes)
        return String(
            decoding: encoded.count <= maximumLength ? encoded : shortened(encoded, of: name),
            as: UTF8.self
        )
    }

    private static func percentEncoded(_ bytes: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(bytes.count + suffix.utf8.count)
        for byte in bytes {
            if isPlain(byte), !(byte == UInt8(ascii: ".") && result.isEmpty) {
                result.append(byte)
            } else {
                result.append(UInt8(ascii: "%"))
                result.append(hex: byte)
            }
        }
        return result
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
            UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"):
            true
        default:
            false
        }
    }

    private static func shortened(_ encoded: [UInt8], of name: LockName) -> [UInt8] {
        var prefix = encoded.prefix(prefixLength)
        if let escape = prefix.suffix(2).lastIndex(of: UInt8(ascii: "%")) { prefix = prefix[..<escape] }
        return prefix + [UInt8(ascii: "~")] + name.bytes.longDigest.utf8
    }
}
