import Crypto
import SwiftASN1

/// Computes the hash of a server's certificate that binds a SCRAM login to its TLS connection.
///
/// This is the channel binding `tls-server-end-point` (RFC 5929, section 4.1). Client and server must get the same
/// hash, so the hash function is that of the certificate's signature.
enum CertificateHash {
    /// Hashes a certificate in DER; `nil` if it is malformed, or its signature names no known hash function. Ed25519
    /// names none.
    static func of(_ certificate: [UInt8]) -> [UInt8]? {
        guard let root = try? DER.parse(certificate), let algorithm = root[1] else { return nil }
        var name = algorithm[0]?.objectIdentifier
        // RSASSA-PSS names the hash function in its first parameter.
        if name == "\(rsa).10" { name = algorithm[1]?[0]?[0]?[0]?.objectIdentifier }
        switch name {
        // SHA-256 also stands in for MD5 and SHA-1.
        case "\(rsa).4", "\(rsa).5", "\(ecdsa).1", "\(rsa).11", "\(ecdsa).3.2", "\(sha).1":
            return Array(SHA256.hash(data: certificate))
        case "\(rsa).12", "\(ecdsa).3.3", "\(sha).2": return Array(SHA384.hash(data: certificate))
        case "\(rsa).13", "\(ecdsa).3.4", "\(sha).3": return Array(SHA512.hash(data: certificate))
        default: return nil
        }
    }

    /// The prefixes of the object identifiers of RSA signatures, ECDSA signatures and SHA-2 functions.
    private static let rsa = "1.2.840.113549.1.1"
    private static let ecdsa = "1.2.840.10045.4"
    private static let sha = "2.16.840.1.101.3.4.2"
}

extension ASN1Node {
    fileprivate subscript(index: Int) -> ASN1Node? {
        guard case .constructed(let children) = content else { return nil }
        return Array(children).dropFirst(index).first
    }

    fileprivate var objectIdentifier: String? { try? ASN1ObjectIdentifier(derEncoded: self).description }
}
