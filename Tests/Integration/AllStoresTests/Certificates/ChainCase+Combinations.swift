/// Test cases of TLS verification whose verdict depends on how several certificates combine. `ChainTests` runs them.
///
/// `trusted` is the client's CA file, and `sent` is the server's chain, its own certificate first. The client must give
/// the verdict of `openssl verify`, or the opposite one if the case names a deliberate `difference`. A refusal must
/// contain the text `cause`.
///
/// An anchor is a CA in the CA file, root or not. A pin is the server's own certificate in that file. An extra is a
/// certificate that the server sends, but that is not part of its chain.
extension ChainCase {
    private static let root = CertificateRecipe.root
    private static let middle = CertificateRecipe.intermediate
    private static let server = CertificateRecipe.server.issued(by: middle)
    private static let other = CertificateRecipe.authority(.init("other"))
    private static let lower = CertificateRecipe.authority(.init("lower")).issued(by: middle)
    /// A server at the end of the longest chain: `root`, `middle`, `lower`.
    private static let deep = server.issued(by: lower)
    private static let past = 2020...2021

    /// CAs that were renewed, cross-signed or given a new key, so that several certificates have the same name.
    static var renewals: [Self] {
        let sent = [server, middle]
        let expired = middle.valid(in: past)
        let rekeyed = root.changed { $0.subject.key = "new" }
        let link = rekeyed.issued(by: root)
        let below = server.issued(by: rekeyed)
        let unmarked = below.with("authorityKeyIdentifier", "none")
        return [
            Self("an expired root first", trusted: [root.valid(in: past), root], sent: sent),
            Self("an expired root last", trusted: [root, root.valid(in: past)], sent: sent),
            Self("a future root first", trusted: [root.valid(in: 2110...2120), root], sent: sent),
            Self("an expired cross-certificate", trusted: [root.issued(by: other).valid(in: past), root], sent: sent),
            Self("an anchor beside its expired root", trusted: [root.valid(in: past), middle], sent: sent),
            Self("a renewal from the server", trusted: [expired, root], sent: sent, difference: .unfitIsIgnored),
            Self("a pin below an expired CA", trusted: [server, expired], sent: sent, difference: .pinned),
            Self("an anchor with its root's name", trusted: [link], sent: [below]),
            Self(
                "a link to a new key",
                trusted: [root.with("basicConstraints", "CA:TRUE,pathlen:0")],
                sent: [below, link]
            ),
            Self("CAs that certify each other", trusted: [middle, root.issued(by: middle)], sent: sent),
            Self("a replaced root", trusted: [root], sent: [below], cause: "another CA with the issuer's name"),
            Self("two roots of one name", trusted: [root, rekeyed], sent: [below]),
            Self("the same without key identifier", trusted: [root, rekeyed], sent: [unmarked], cause: "same name"),
        ]
    }

    /// Anchors in OpenSSL's `TRUSTED CERTIFICATE` format, marked as trusted for servers.
    static var trustSettings: [Self] {
        let anchor = middle.changed { $0.hasTrustSettings = true }
        let weak = server.changed { $0.hash = "sha1" }
        return [
            Self(
                "a root with trust settings",
                trusted: [root.changed { $0.hasTrustSettings = true }],
                sent: [server, middle]
            ),
            Self("an intermediate with trust settings", trusted: [anchor], sent: [server]),
            Self("SHA-1 below trust settings", trusted: [anchor], sent: [weak], cause: "SHA-1"),
        ]
    }

    /// Untrusted issuers, forged signatures and extras. An extra must neither rescue a bad chain nor spoil a good one.
    static var strangers: [Self] {
        let impostor = middle.changed { $0.subject.key = "impostor" }
        // Without a key identifier, only the signature tells the impostor from the real issuer.
        let forged = server.issued(by: impostor).with("authorityKeyIdentifier", "none")
        let forgedCA = lower.issued(by: impostor).with("authorityKeyIdentifier", "none")
        let stranger = server.issued(by: other)
        let weak = middle.changed { $0.hash = "sha1" }
        let noCA = root.with("basicConstraints", "CA:FALSE")
        let unknown = "no trusted CA"
        return [
            Self("another root", trusted: [other], sent: [server, middle, root], cause: unknown),
            Self("a missing link", trusted: [root], sent: [server], cause: unknown),
            Self("self-signed", trusted: [root], sent: [.server], cause: "self-signed"),
            Self("an anchor as an extra", trusted: [middle], sent: [stranger, middle, other], cause: unknown),
            Self("a pin as an extra", trusted: [server], sent: [stranger, server], cause: unknown),
            Self("a pin as an extra, with a CA", trusted: [server, root], sent: [stranger, server], cause: unknown),
            Self("a good twin as an extra", trusted: [root], sent: [server, weak, middle], cause: "SHA-1"),
            Self("bad extras", trusted: [root], sent: [server, other.valid(in: past), middle, weak]),
            Self("any order", trusted: [root], sent: [deep, root, middle, lower]),
            Self("forged below an anchor", trusted: [middle], sent: [forged, impostor], cause: "signature"),
            Self("forged below a root", trusted: [root], sent: [forged, middle], cause: "signature"),
            Self("a forged CA", trusted: [middle], sent: [deep, forgedCA], cause: "signature"),
            Self("a CA below a server", trusted: [noCA, other], sent: [server, middle], cause: "may not issue"),
        ]
    }

    /// CAs that restrict what lies below them: the number of further CAs, or the names and addresses of servers.
    static var limits: [Self] {
        let last = middle.with("basicConstraints", "CA:TRUE,pathlen:0")
        let short = root.with("basicConstraints", "CA:TRUE,pathlen:0")
        let named = root.with("nameConstraints", "permitted;DNS:other.test")
        let ranged = middle.with("nameConstraints", "permitted;IP:192.0.2.0/255.255.255.0")
        let elsewhere = middle.with("nameConstraints", "permitted;IP:198.51.100.0/255.255.255.0")
        return [
            Self("too deep for an anchor", trusted: [last], sent: [deep, lower], cause: "path length"),
            Self("too deep for a CA", trusted: [root], sent: [deep, lower, last], cause: "path length"),
            Self("a path length above the anchor", trusted: [short, middle], sent: [server]),
            Self(
                "names above the anchor",
                trusted: [named, middle],
                sent: [server],
                cause: "name constraints",
                difference: .constraintsAboveAnchor
            ),
            Self("a range, and no address", trusted: [ranged], sent: [server.with("subjectAltName", "DNS:db.test")]),
            Self("a range, and a pin", trusted: [root, server], sent: [server, ranged]),
            Self("another range", trusted: [elsewhere], sent: [server], cause: "IP addresses"),
        ]
    }

    /// Malformed extensions that OpenSSL tolerates.
    static var encodings: [Self] {
        // `CA:TRUE`, with the length 3 in the long form (81 03), which DER forbids.
        let longLength = middle.with("basicConstraints", "DER:3081030101ff")
        let odd = server.with("basicConstraints", "CA:FALSE,pathlen:0")
        return [
            Self(
                "a long length in an anchor",
                trusted: [longLength],
                sent: [server],
                cause: "malformed",
                difference: .encoding
            ),
            Self(
                "a server with a path length",
                trusted: [middle],
                sent: [odd],
                cause: "malformed",
                difference: .encoding
            ),
            Self("a pin with a path length", trusted: [odd], sent: [odd]),
        ]
    }

    /// CAs that require a certificate policy. `CertificatePolicies` is the client's own check of these. If it accepted
    /// a chain that BoringSSL refuses, NIOSSL's callback would trap.
    static var policies: [Self] {
        let strict = middle.with("policyConstraints", "requireExplicitPolicy:0").with("certificatePolicies", "1.2.3")
        // The OID of anyPolicy. 1.2.3 and 1.2.4 are made-up policies.
        let any = "2.5.29.32.0"
        let plain = lower.with("certificatePolicies", any)
        let mapping = plain.with("policyMappings", "1.2.3:1.2.4")
        // The CAs above the server, lowest first, and the server's policies that the client accepts below them.
        let paths: [(issuers: [CertificateRecipe], accepted: [String?])] = [
            ([plain, strict], ["1.2.3", any]),
            ([lower, strict], []),
            ([mapping, strict], ["1.2.4", any]),
            ([mapping, strict.with("policyConstraints", "requireExplicitPolicy:0,inhibitPolicyMapping:0")], []),
            ([plain, strict.with("inhibitAnyPolicy", "1")], ["1.2.3"]),
            ([lower, strict.with("policyConstraints", "requireExplicitPolicy:2")], []),
            ([lower, strict.with("policyConstraints", "requireExplicitPolicy:3")], [nil, "1.2.3", "1.2.4", any]),
        ]
        let forged = strict.changed { $0.issuer?.key = "impostor" }.with("authorityKeyIdentifier", "none")
        var cases = [
            Self("a pin with a forged CA", trusted: [root, server], sent: [server, forged], cause: "policy"),
            Self("the policy of a root", trusted: [strict.changed { $0.issuer = nil }], sent: [server]),
            Self("the policy of an anchor", trusted: [strict], sent: [server]),
            Self(
                "the policy of an anchor beside its root",
                trusted: [root, strict],
                sent: [server],
                cause: "policy",
                difference: .requiredPolicy
            ),
            Self(
                "a pin without the policy",
                trusted: [root, server],
                sent: [server, strict],
                cause: "policy",
                difference: .requiredPolicy
            ),
        ]
        for (index, path) in paths.enumerated() {
            for policy in [nil, "1.2.3", "1.2.4", any] {
                let sent = [deep.with("certificatePolicies", policy)] + path.issuers
                let difference: Difference? = path.accepted.contains(policy) ? nil : .requiredPolicy
                let name = "the policy \(policy ?? "none") on path \(index)"
                cases.append(Self(name, trusted: [root], sent: sent, cause: "policy", difference: difference))
            }
        }
        return cases
    }
}
