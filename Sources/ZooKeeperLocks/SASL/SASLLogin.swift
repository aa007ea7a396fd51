/// One SASL login on one connection, as a value without I/O.
///
/// The client sends an empty token, and gets a challenge. It sends its response, and gets the server's proof.
struct SASLLogin: Sendable {
    /// What the client does next.
    enum Step: Hashable, Sendable {
        case send([UInt8])
        case done
    }

    private let mechanism: DigestMD5
    /// `nil` until the challenge has been answered.
    private var expectedProof: [UInt8]?

    init(_ mechanism: DigestMD5) {
        self.mechanism = mechanism
    }

    /// Takes the server's reply to the last token.
    ///
    /// - Parameter token: The reply's token; empty if it has none, or is an error. A server without SASL, or with
    ///   `allowSaslFailedClients`, reports no error, and would serve the client without an identity.
    /// - Returns: What to do.
    /// - Throws: ``SASLError``.
    mutating func received(_ token: [UInt8]) throws(SASLError) -> Step {
        guard let expectedProof else {
            guard !token.isEmpty else { throw .notOffered }
            let response = try mechanism.response(to: token)
            self.expectedProof = response.serverProof
            return .send(response.message)
        }
        guard !token.isEmpty else { throw .rejected }
        // Each proof is compared once, so the time of the comparison reveals nothing of use.
        guard try DigestDirectives(token).single("rspauth") == expectedProof else { throw .wrongProof }
        return .done
    }
}
