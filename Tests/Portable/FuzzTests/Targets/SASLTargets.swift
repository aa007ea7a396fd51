@testable import ZooKeeperLocks

extension FuzzTarget {
    /// A DIGEST-MD5 challenge: whatever it contains, it adds no directive to the response, and is no proof.
    static let saslChallenge = FuzzTarget(name: "sasl-challenge") { bytes in
        guard let challenge = try? DigestDirectives(bytes) else { return }
        for (name, values) in challenge.values {
            for value in values where value.count < 900 && name.utf8.count < 100 {
                let written = Array("\(name)=".utf8) + DigestDirectives.quoted(value)
                try require(try DigestDirectives(written).values == [name: [value]], "a quoted value is read back")
            }
        }
        var login = SASLLogin(DigestMD5(user: "app", password: "secret", clientNonce: "n"))
        guard case .send(let message)? = try? login.received(bytes) else { return }
        try require((try? login.received(bytes)) == nil, "the challenge is no proof")
        guard message.count <= DigestDirectives.maximumLength else { return }
        let response = try DigestDirectives(message)
        let names = Set(response.values.keys).subtracting(["charset", "realm"])
        try require(
            names == ["username", "nonce", "nc", "cnonce", "digest-uri", "response", "qop"],
            "the response has its own directives only"
        )
        try require(response.values["nonce"] == challenge.values["nonce"], "the response has the server's nonce")
        try require(try response.keywords("qop") == ["auth"], "the response agrees to no security layer")
    }
}
