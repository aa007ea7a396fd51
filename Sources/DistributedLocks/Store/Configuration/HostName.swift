/// The form of a host in a URL: a name, or an IP address without brackets.
package enum HostName {
    /// The longest name of a host, in bytes.
    package static let maximumLength = 253

    /// Whether this can be the name or the address of a host.
    package static func isValid(_ host: String) -> Bool {
        guard (1...maximumLength).contains(host.utf8.count) else { return false }
        guard host.utf8.contains(UInt8(ascii: ":")) else { return host.utf8.allSatisfy(isNamePart) }
        let parts = host.utf8.split(separator: UInt8(ascii: "%"), maxSplits: 1, omittingEmptySubsequences: false)
        let zone = parts.count == 2 ? parts[1] : nil
        return parts[0].allSatisfy(isNumberPart) && (zone.map { !$0.isEmpty && $0.allSatisfy(isNamePart) } ?? true)
    }

    private static func isNamePart(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    /// Whether a byte can be part of an address of IP version 6.
    private static func isNumberPart(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "f"), UInt8(ascii: "A")...UInt8(ascii: "F"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: ":"):
            true
        default: false
        }
    }
}
