import Crypto
import DistributedLocks
import NetworkSupport
import _CryptoExtras

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The client side of a SCRAM-SHA-256 login (RFC 5802, RFC 7677): a value without I/O.
///
/// Send ``firstMessage``, answer the server's challenge with ``finalMessage(for:)``, and trust the server only if its
/// last message passes ``isProven(by:)``. The password itself is never sent. It is not normalized (SASLprep).
struct SCRAM: Sendable {
    /// Whether the login is bound to the TLS connection, which keeps an interceptor from relaying it.
    enum Binding: Hashable, Sendable {
        case unsupported
        /// The client could bind, and the server has not offered it. A server that did offer it detects the downgrade.
        case notOffered
        /// The hash of the server's certificate.
        case endPoint([UInt8])
    }

    /// A limit on the work that a server can demand of the client. PostgreSQL's default is 4,096.
    static let maximumIterations = 1_000_000

    private let password: String
    private let nonce: String
    private let header: String
    private let certificateHash: [UInt8]
    private let firstBare: String
    /// What the server's proof is verified with; set by the final message.
    private var expected: (serverKey: [UInt8], transcript: [UInt8])?

    /// PostgreSQL takes the user from the startup message, and ignores this one.
    init(user: String = "", password: String, nonce: String, binding: Binding) {
        (self.password, self.nonce, firstBare) = (password, nonce, "n=\(user),r=\(nonce)")
        switch binding {
        case .unsupported: (header, certificateHash) = ("n,,", [])
        case .notOffered: (header, certificateHash) = ("y,,", [])
        case .endPoint(let hash): (header, certificateHash) = ("p=tls-server-end-point,,", hash)
        }
    }

    var isBound: Bool { !certificateHash.isEmpty }
    /// Whether normalization could change the password.
    var needsSASLprep: Bool { !password.unicodeScalars.allSatisfy(\.isASCII) }
    var firstMessage: String { header + firstBare }

    /// Answers the server's challenge with the client's proof. A second challenge is refused.
    mutating func finalMessage(for challenge: String) throws(ConnectionFailure) -> String {
        let fields = challenge.split(separator: ",")
        guard expected == nil, fields.count >= 3, fields[0].hasPrefix("r=\(nonce)"), fields[1].hasPrefix("s="),
            fields[2].hasPrefix("i="), let salt = Data(base64Encoded: String(fields[1].dropFirst(2))), !salt.isEmpty,
            let iterations = decimal(fields[2].dropFirst(2)), iterations > 0
        else { throw .violation("a malformed SCRAM challenge") }
        guard iterations <= Self.maximumIterations,
            let salted = try? KDF.Insecure.PBKDF2.deriveKey(
                from: Data(password.utf8),
                salt: salt,
                using: .sha256,
                outputByteCount: 32,
                unsafeUncheckedRounds: iterations
            )
        else {
            let remedy = "set the password with scram_iterations of at most \(Self.maximumIterations)"
            throw ConnectionFailure(.unusable, "it asks for \(iterations) SCRAM iterations; \(remedy)")
        }
        let unproven = "c=\(Data(header.utf8 + certificateHash).base64EncodedString()),\(fields[0])"
        let transcript = Array("\(firstBare),\(challenge),\(unproven)".utf8)
        let clientKey = Self.sign(Array("Client Key".utf8), salted)
        let signature = Self.sign(transcript, SymmetricKey(data: SHA256.hash(data: clientKey)))
        expected = (Self.sign(Array("Server Key".utf8), salted), transcript)
        return "\(unproven),p=\(Data(zip(clientKey, signature).map { $0 ^ $1 }).base64EncodedString())"
    }

    /// Whether the last message of the server proves that it knows the password.
    func isProven(by message: String) -> Bool {
        guard let (key, transcript) = expected, message.hasPrefix("v="),
            let code = Data(base64Encoded: String(message.dropFirst(2).prefix { $0 != "," }))
        else { return false }
        return HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: transcript, using: SymmetricKey(data: key))
    }

    private static func sign(_ bytes: [UInt8], _ key: SymmetricKey) -> [UInt8] {
        Array(HMAC<SHA256>.authenticationCode(for: bytes, using: key))
    }
}
