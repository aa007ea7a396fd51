import NIOSSL

/// Parses PEM as editors save it.
enum PEM {
    static func certificates(in bytes: [UInt8]) throws -> [NIOSSLCertificate] {
        try NIOSSLCertificate.fromPEMBytes(withoutMarks(bytes))
    }

    static func privateKey(in bytes: [UInt8]) throws -> NIOSSLPrivateKey {
        try NIOSSLPrivateKey(bytes: withoutMarks(bytes), format: .pem)
    }

    /// BoringSSL silently skips a block that follows a byte order mark. A bundle that was joined from several files
    /// can have such marks in its middle.
    private static func withoutMarks(_ bytes: [UInt8]) -> [UInt8] {
        bytes.replacing("\u{FEFF}".utf8, with: [])
    }
}
