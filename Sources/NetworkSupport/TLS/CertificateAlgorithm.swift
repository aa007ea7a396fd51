import SwiftASN1

/// The algorithm of a key or a signature (RFC 5280, section 4.1.1.2), and whether BoringSSL supports it.
///
/// BoringSSL reports an unsupported algorithm just like a wrong signature. The lists below, taken from its sources,
/// tell the two apart. They only choose the message of a refusal, and never decide whether a chain is accepted.
struct CertificateAlgorithm: Sendable {
    private static let ellipticCurve = "1.2.840.10045.2.1"
    private static let rsaPSS = "1.2.840.113549.1.1.10"
    /// Ed25519, and the three sizes of ML-DSA. Each has one identifier for keys and signatures.
    private static let supportedSchemes: Set = [
        "1.3.101.112", "2.16.840.1.101.3.4.3.17", "2.16.840.1.101.3.4.3.18", "2.16.840.1.101.3.4.3.19",
    ]
    /// The schemes above, RSA, and the curves P-224, P-256, P-384 and P-521.
    private static let supportedKeys = supportedSchemes.union([
        "1.2.840.113549.1.1.1", "1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35",
    ])
    /// The schemes above, and RSA and ECDSA, each with the four sizes of SHA-2.
    private static let supportedSignatures = supportedSchemes.union([
        "1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13", "1.2.840.113549.1.1.14",
        "1.2.840.10045.4.3.1", "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4",
    ])
    /// The hashes that RSA-PSS may use, with their sizes in bytes: SHA-256, SHA-384 and SHA-512.
    private static let pssHashSizes = [
        "2.16.840.1.101.3.4.2.1": 32, "2.16.840.1.101.3.4.2.2": 48, "2.16.840.1.101.3.4.2.3": 64,
    ]
    private static let names = [
        rsaPSS: "RSA-PSS",
        "1.2.840.10040.4.1": "DSA",
        "1.3.101.113": "Ed448",
        "1.3.132.0.10": "secp256k1",
        "1.2.156.10197.1.301": "SM2",
        "1.3.36.3.3.2.8.1.1.7": "brainpoolP256r1",
        "1.3.36.3.3.2.8.1.1.11": "brainpoolP384r1",
        "1.3.36.3.3.2.8.1.1.13": "brainpoolP512r1",
        "1.2.840.113549.1.1.15": "RSA and SHA-512/224",
        "1.2.840.113549.1.1.16": "RSA and SHA-512/256",
        "2.16.840.1.101.3.4.3.9": "ECDSA and SHA3-224",
        "2.16.840.1.101.3.4.3.10": "ECDSA and SHA3-256",
        "2.16.840.1.101.3.4.3.11": "ECDSA and SHA3-384",
        "2.16.840.1.101.3.4.3.12": "ECDSA and SHA3-512",
        "2.16.840.1.101.3.4.3.13": "RSA and SHA3-224",
        "2.16.840.1.101.3.4.3.14": "RSA and SHA3-256",
        "2.16.840.1.101.3.4.3.15": "RSA and SHA3-384",
        "2.16.840.1.101.3.4.3.16": "RSA and SHA3-512",
    ]

    private let node: ASN1Node?

    init(_ node: ASN1Node?) {
        self.node = node
    }

    /// The name of the key's algorithm or curve, if BoringSSL cannot verify signatures with such a key.
    var unsupportedKey: String? {
        guard let identifier else { return nil }
        guard identifier == Self.ellipticCurve else { return Self.name(of: identifier, unlessIn: Self.supportedKeys) }
        guard let curve = parameters?.objectIdentifier else { return "EC with explicit parameters" }
        return Self.name(of: curve.description, unlessIn: Self.supportedKeys)
    }

    /// The name of the signature's algorithm, if BoringSSL cannot verify such a signature.
    var unsupportedSignature: String? {
        guard let identifier else { return nil }
        return identifier == Self.rsaPSS
            ? unsupportedPSS : Self.name(of: identifier, unlessIn: Self.supportedSignatures)
    }

    private var identifier: String? { node?[0]?.objectIdentifier?.description }

    private var parameters: ASN1Node? { node?[1] }

    /// Describes RSA-PSS parameters that BoringSSL refuses. RFC 4055, section 3.1, defines them and their defaults.
    private var unsupportedPSS: String? {
        let hash = Self(parameters?[tag: 0]?[0]).identifier
        guard let hash, let size = Self.pssHashSizes[hash] else {
            return "RSA-PSS and a hash other than SHA-256, SHA-384 or SHA-512"
        }
        let mask = Self(parameters?[tag: 1]?[0])
        guard Self(mask.parameters).identifier == hash else { return "RSA-PSS and a different hash for MGF1" }
        let salt = parameters?[tag: 2]?[0]?.limit ?? 20
        return salt == size ? nil : "RSA-PSS and a salt of \(salt) bytes instead of \(size)"
    }

    private static func name(of identifier: String, unlessIn supported: Set<String>) -> String? {
        guard !supported.contains(identifier) else { return nil }
        return names[identifier] ?? "OID \(identifier.prefix(64))"
    }
}
