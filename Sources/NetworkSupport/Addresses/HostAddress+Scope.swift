import SystemCLibrary

extension HostAddress {
    /// Where a host is, as far as its spelling tells.
    package enum Scope: Sendable {
        /// `0.0.0.0` or `::`. A connection to it reaches this machine.
        case unspecified
        case loopback
        case other
    }

    /// The scope of the host, without a look-up.
    package var scope: Scope {
        let name = host.lowercased().prefix { $0 != "%" }
        let labels = name.split(separator: ".")
        if labels.last == "localhost" || labels == ["localhost", "localdomain"] { return .loopback }
        // The resolver also takes short forms, such as `127.1` and `0`.
        let version4 = inet_addr(String(name))
        if version4 != .max { return Self.scope(of: withUnsafeBytes(of: version4, Array.init)) }
        guard let bytes = Self.bytes(of: String(name)), bytes.count == 16 else { return .other }
        guard bytes[..<10].allSatisfy({ $0 == 0 }) else { return .other }
        return switch Array(bytes[10...]) {
        case [0, 0, 0, 0, 0, 0]: .unspecified
        case [0, 0, 0, 0, 0, 1]: .loopback
        case let rest where rest.starts(with: [255, 255]): Self.scope(of: Array(rest[2...]))
        default: .other
        }
    }

    /// The bytes of an address; `nil` if the text is none.
    package static func bytes(of text: String) -> [UInt8]? {
        bytes(of: text, AF_INET, count: 4) ?? bytes(of: text, AF_INET6, count: 16)
    }

    private static func bytes(of text: String, _ family: Int32, count: Int) -> [UInt8]? {
        // Not `in6_addr`: depending on what else is compiled, Swift 6.3 takes its initializer for one of another
        // module.
        withUnsafeTemporaryAllocation(byteCount: 16, alignment: 16) { buffer in
            inet_pton(family, text, buffer.baseAddress) == 1 ? Array(buffer.prefix(count)) : nil
        }
    }

    private static func scope(of version4: [UInt8]) -> Scope {
        version4 == [0, 0, 0, 0] ? .unspecified : version4[0] == 127 ? .loopback : .other
    }
}
