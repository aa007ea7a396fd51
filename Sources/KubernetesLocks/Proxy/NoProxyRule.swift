import DistributedLocks
import NetworkSupport

/// One entry of `NO_PROXY`, which names servers that are reached without the proxy.
///
/// As in client-go, an entry is compared with the host as it is written, without a DNS lookup. So an address never
/// matches a name.
///
/// - `example.org` matches that name and its subdomains; `.example.org` and `*.example.org` only its subdomains.
/// - `10.96.0.1`, `10.96.0.0/12` and `fd00::/8` match that address or network.
/// - `example.org:6443` and `[fd00::1]:6443` match only that port.
/// - `*` matches everything.
enum NoProxyRule {
    case everything
    case network([UInt8], prefixLength: Int)
    case address([UInt8], port: Int?)
    /// A name and its subdomains; with a leading dot, only the subdomains.
    case domain(String, port: Int?)

    /// Parses an entry; `nil` for a malformed one, which client-go ignores too.
    init?(_ entry: Substring) {
        let text = entry.lowercased().withoutUnseenEnds
        if text == "*" {
            self = .everything
        } else if let slash = text.firstIndex(of: "/") {
            guard let bytes = HostAddress.bytes(of: String(text[..<slash])),
                let length = decimal(text[slash...].dropFirst()), length <= bytes.count * 8
            else { return nil }
            self = .network(bytes, prefixLength: length)
        } else if let colon = text.lastIndex(of: ":"), Self.bytes(of: text) == nil {
            guard let port = decimal(text[colon...].dropFirst()) else { return nil }
            self = Self.host(text[..<colon].filter { $0 != "[" && $0 != "]" }, port: port)
        } else {
            guard !text.isEmpty else { return nil }
            self = Self.host(text, port: nil)
        }
    }

    func matches(_ server: HostAddress) -> Bool {
        let address = Self.bytes(of: server.host)
        switch self {
        case .everything: return true
        case .network(let network, let length):
            guard let address, address.count == network.count else { return false }
            return (0..<length).allSatisfy { Self.bit($0, of: address) == Self.bit($0, of: network) }
        case .address(let bytes, let port): return address == bytes && (port == nil || port == server.port)
        case .domain(let domain, let port):
            guard address == nil, port == nil || port == server.port else { return false }
            let name = server.host.lowercased()
            return name == domain || name.hasSuffix(domain.hasPrefix(".") ? domain : "." + domain)
        }
    }

    private static func host(_ text: String, port: Int?) -> NoProxyRule {
        if let bytes = bytes(of: text) { return .address(bytes, port: port) }
        return .domain(text.hasPrefix("*.") ? String(text.dropFirst()) : text, port: port)
    }

    /// The bytes of an IP address; `nil` for a name. An IPv4-mapped address counts as IPv4.
    private static func bytes(of host: String) -> [UInt8]? {
        let mapped = [UInt8](repeating: 0, count: 10) + [255, 255]
        return HostAddress.bytes(of: host).map { $0.starts(with: mapped) ? Array($0.suffix(4)) : $0 }
    }

    private static func bit(_ index: Int, of bytes: [UInt8]) -> Bool {
        let mask = UInt8(0x80) >> (index % 8)
        return bytes[index / 8] & mask != 0
    }
}
