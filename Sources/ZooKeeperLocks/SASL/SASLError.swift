/// Why a SASL login has failed. No case contains the password, or text from the server.
enum SASLError: Error, Hashable, Sendable {
    /// The server has sent no challenge.
    case notOffered
    /// The server does not accept the response.
    case rejected
    /// The server accepts the response, but its own proof is wrong.
    case wrongProof
    /// The server insists on signing or encrypting all messages with SASL.
    case needsSecurityLayer
    /// The server takes only ISO 8859-1, and the user or password has other characters.
    case needsLatin1
    /// A message of the server violates RFC 2831.
    case malformed(String)
}

extension SASLError: CustomStringConvertible {
    var description: String {
        switch self {
        case .notOffered:
            """
            the server does not offer SASL DIGEST-MD5: it has no SASL users, runs with zookeeper.fips-mode, or uses \
            Kerberos, which is not supported
            """
        case .rejected: "the server rejects the SASL user or password"
        case .wrongProof: "the server has not proved that it knows the SASL password; check the address"
        case .needsSecurityLayer: "the server requires a SASL security layer (qop), which is not supported; use TLS"
        case .needsLatin1: "the server takes only SASL users and passwords in ISO 8859-1"
        case .malformed(let reason): "the server's SASL message is not DIGEST-MD5: \(reason)"
        }
    }
}
