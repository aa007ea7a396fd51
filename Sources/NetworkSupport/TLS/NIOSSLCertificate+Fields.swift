import DistributedLocks
import NIOSSL

extension NIOSSLCertificate {
    /// 1.3.6.1.5.5.7.3.1 in DER.
    static let serverUse: [UInt8] = [6, 8, 0x2B, 6, 1, 5, 5, 7, 3, 1]
    /// 2.5.29.37.0 in DER.
    private static let anyUse: [UInt8] = [6, 4, 0x55, 0x1D, 0x25, 0]

    var validFrom: UnixTime { UnixTime(microseconds: Int64(notValidBefore) * 1_000_000) }
    var validUntil: UnixTime { UnixTime(microseconds: Int64(notValidAfter) * 1_000_000) }
    var isSelfIssued: Bool { subjectName == issuerName }

    /// Whether the basic constraints let it issue certificates.
    var isCA: Bool {
        // A sequence that begins with the Boolean true.
        extensionValue("2.5.29.19")?.dropFirst(2).starts(with: [1, 1, 0xFF]) ?? false
    }

    /// Whether it counts as a CA in a CA file. Certificates of version 1 have no basic constraints.
    var mayIssue: Bool { isCA || isSelfIssued || _extensions.isEmpty }

    /// Whether the extended key usage, if there is any, names servers or everything.
    var isForServers: Bool {
        guard let usage = extensionValue("2.5.29.37") else { return true }
        return [Self.serverUse, Self.anyUse].contains { usage.firstRange(of: $0) != nil }
    }

    /// The servers for which the certificate was issued.
    var alternativeNames: [ServerIdentity.AlternativeName] {
        _subjectAlternativeNames().map { name in
            switch name.nameType {
            case .dnsName: .name(String(decoding: name.contents, as: UTF8.self))
            case .ipAddress: .address(Array(name.contents))
            default: .other
            }
        }
    }

    /// Whether its own dates and usage allow it in the chain of a server.
    func isUsable(at now: UnixTime) -> Bool { validFrom <= now && now <= validUntil && isForServers }

    private func extensionValue(_ identifier: String) -> [UInt8]? {
        let identifier = NIOSSLObjectIdentifier(identifier)
        return _extensions.first { $0.objectIdentifier == identifier }.map { Array($0.data) }
    }
}
