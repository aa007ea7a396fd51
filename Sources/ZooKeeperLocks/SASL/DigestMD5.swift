import DistributedLocks

/// The client's computations of SASL DIGEST-MD5 (RFC 2831), for authentication without a security layer.
struct DigestMD5: Sendable {
    /// The response to a challenge.
    struct Response: Sendable {
        /// The message for the server.
        let message: [UInt8]
        /// The `rspauth` of a server that knows the password.
        let serverProof: [UInt8]
    }

    let user: String
    let password: String
    /// Random, and new for each login: otherwise a recorded proof of a server could be replayed.
    let clientNonce: String
    /// The service and its host. All ZooKeeper servers use this fixed name.
    var uri = "zookeeper/zk-sasl-md5"

    /// Each nonce is used for one login.
    private static let nonceCount = Array("00000001".utf8)
    /// The quality of protection: authentication only.
    private static let quality = "auth"

    /// Answers the server's challenge.
    func response(to message: [UInt8]) throws(SASLError) -> Response {
        let challenge = try DigestDirectives(message)
        guard let nonce = try challenge.single("nonce"), !nonce.isEmpty else { throw .malformed("it has no nonce") }
        guard try challenge.keywords("algorithm") == ["md5-sess"] else {
            throw .malformed("its algorithm is not md5-sess")
        }
        let qualities = try challenge.keywords("qop") ?? [Self.quality]
        guard qualities.contains(Self.quality) else { throw .needsSecurityLayer }
        let isUTF8 = try challenge.keywords("charset") == ["utf-8"]
        guard isUTF8 || (user + password).latin1 != nil else { throw .needsLatin1 }

        let realm = challenge.values["realm"]?.first ?? []
        let key = sessionKey(realm: isUTF8 ? Self.hashed(String(decoding: realm, as: UTF8.self)) : realm, nonce: nonce)
        var fields: [(name: String, value: [UInt8])] = isUTF8 ? [("charset", Array("utf-8".utf8))] : []
        fields.append(("username", DigestDirectives.quoted(isUTF8 ? Array(user.utf8) : Self.hashed(user))))
        if !realm.isEmpty { fields.append(("realm", DigestDirectives.quoted(realm))) }
        fields.append(("nonce", DigestDirectives.quoted(nonce)))
        fields.append(("nc", Self.nonceCount))
        fields.append(("cnonce", DigestDirectives.quoted(Array(clientNonce.utf8))))
        fields.append(("digest-uri", DigestDirectives.quoted(Array(uri.utf8))))
        fields.append(("response", proof(key: key, nonce: nonce, method: "AUTHENTICATE")))
        fields.append(("qop", Array(Self.quality.utf8)))
        let directives = fields.map { Array("\($0.name)=".utf8) + $0.value }
        return Response(
            message: Array(directives.joined(separator: ",".utf8)),
            serverProof: proof(key: key, nonce: nonce, method: "")
        )
    }

    /// `HEX(H(A1))` in the RFC.
    private func sessionKey(realm: [UInt8], nonce: [UInt8]) -> [UInt8] {
        let secret = Self.hash([Self.hashed(user), realm, Self.hashed(password)])
        return Self.hex(Self.hash([secret, nonce, Array(clientNonce.utf8)]))
    }

    /// The RFC's `response-value`. The server's differs from the client's only in its empty method.
    private func proof(key: [UInt8], nonce: [UInt8], method: String) -> [UInt8] {
        let request = Self.hex(Self.hash([Array(method.utf8), Array(uri.utf8)]))
        let parts = [key, nonce, Self.nonceCount, Array(clientNonce.utf8), Array(Self.quality.utf8), request]
        return Self.hex(Self.hash(parts))
    }

    /// The bytes of a text that go into a hash: the RFC demands ISO 8859-1 wherever that is possible.
    private static func hashed(_ text: String) -> [UInt8] { text.latin1 ?? Array(text.utf8) }

    private static func hash(_ parts: [[UInt8]]) -> [UInt8] { MD5Hash.of(Array(parts.joined(separator: ":".utf8))) }

    private static func hex(_ bytes: [UInt8]) -> [UInt8] { Array(String(hex: bytes).utf8) }
}

extension String {
    /// The text in ISO 8859-1; `nil` if it has other characters.
    fileprivate var latin1: [UInt8]? {
        let bytes = unicodeScalars.compactMap { UInt8(exactly: $0.value) }
        return bytes.count == unicodeScalars.count ? bytes : nil
    }
}
