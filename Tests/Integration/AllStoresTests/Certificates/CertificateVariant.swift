/// A change to one certificate, which is tried in each place of a chain.
struct CertificateVariant: Sendable {
    private let name: String
    private let cause: String?
    private let change: @Sendable (inout CertificateRecipe) -> Void
    private var differenceInFile: ChainCase.Difference?
    private var differenceIfSent: ChainCase.Difference?

    static var chains: [ChainCase] { (common + ofServers).flatMap(\.asServer) + (common + ofCAs).flatMap(\.asCA) }

    private static let uuid = "2.25.329800735698586629295641978511506172918"

    private static let common = [
        Self("plain") { _ in },
        Self("expired", cause: "expired at") { $0.years = 2020...2021 },
        Self("future", cause: "becomes valid") { $0.years = 2110...2120 },
        Self("SHA-1", cause: "SHA-1") { $0.hash = "sha1" },
        Self("RSA 1024", cause: "1024 bits") { $0.subject.algorithm = ["rsa:1024"] },
        Self("RSA 2047") { $0.subject.algorithm = ["rsa:2047"] },
        Self("extendedKeyUsage", "\(uuid),serverAuth"),
        Self("extendedKeyUsage", "clientAuth", cause: "extended key usage"),
        // One identifier that has the encoding of serverAuth within it.
        Self("extendedKeyUsage", "1.2.6.8.43.6.1.5.5.7.3.1", cause: "extended key usage"),
        Self("extendedKeyUsage", "anyExtendedKeyUsage", cause: "extended key usage").differing(inFile: .anyPurpose),
        Self("extendedKeyUsage", "msSGC", cause: "extended key usage").differing(ifSent: .strictLibrary),
        Self(uuid, "DER:ff"),
        Self(uuid, "critical,DER:0500", cause: "critical extension"),
        Self("crlDistributionPoints", "critical,URI:http://ca.test", cause: "critical").differing(
            ifSent: .strictLibrary
        ),
    ]

    private static let ofServers = [
        Self("keyUsage", "critical,digitalSignature,keyEncipherment"),
        Self("a key for revocation lists", cause: "(key usage)") {
            // The server would not start with such an EC key.
            $0.subject.algorithm = ["rsa:2047"]
            $0.extensions["keyUsage"] = "cRLSign"
        },
        Self("policyConstraints", "requireExplicitPolicy:0", cause: "policy").differing(ifSent: .requiredPolicy),
        Self("nsCertType", "server"),
        Self("nsCertType", "client", cause: "Netscape"),
        Self("basicConstraints", "CA:TRUE"),
        Self("basicConstraints", nil),
        // DER leaves a default value out.
        Self("basicConstraints", "DER:3003010100"),
        Self("subjectAltName", "DNS:other.test", cause: "not for db.test"),
    ]

    private static let ofCAs = [
        Self("version 1", cause: "may not issue") { $0.extensions = [:] },
        Self("only a key usage", cause: "may not issue") { $0.extensions = ["keyUsage": "keyCertSign"] },
        Self("only a Netscape type", cause: "may not issue") { $0.extensions = ["nsCertType": "sslCA"] },
        Self("only a comment", cause: "may not issue") { $0.extensions = ["nsComment": "CA"] },
        Self("basicConstraints", "CA:FALSE", cause: "may not issue"),
        Self("basicConstraints", "CA:TRUE,pathlen:0", cause: "path length"),
        // In DER true is ff, and a bit string has no trailing zeros.
        Self("basicConstraints", "DER:3003010101"),
        Self("keyUsage", "DER:0303000600"),
        Self("keyUsage", "digitalSignature", cause: "keyCertSign"),
        Self("nameConstraints", "critical,permitted;DNS:db.test"),
        Self("nameConstraints", "critical,permitted;DNS:other.test", cause: "outside the name constraints"),
        Self("nameConstraints", "critical,permitted;IP:192.0.2.0/255.255.255.0", cause: "IP addresses")
            .differing(inFile: .addressConstraints, ifSent: .addressConstraints),
    ]

    private init(_ name: String, cause: String? = nil, change: @escaping @Sendable (inout CertificateRecipe) -> Void) {
        self.name = name
        self.cause = cause
        self.change = change
    }

    private init(_ field: String, _ value: String?, cause: String? = nil) {
        self.init("\(field)=\(value ?? "")", cause: cause) { $0.extensions[field] = value }
    }

    private func differing(inFile: ChainCase.Difference? = nil, ifSent: ChainCase.Difference? = nil) -> Self {
        var copy = self
        copy.differenceInFile = inFile
        copy.differenceIfSent = ifSent
        return copy
    }

    private var asServer: [ChainCase] {
        let own = CertificateRecipe.server.changed(change)
        let issued = own.issued(by: .intermediate)
        return [
            chain("a server below a root", [.root], [issued, .intermediate], differenceIfSent),
            chain("a server below an anchor", [.intermediate], [issued], differenceIfSent),
            chain("a pinned server", [issued], [issued], differenceInFile),
            chain("a pinned server beside a CA", [.root, issued], [issued], differenceInFile),
            chain("a self-signed server", [own], [own], differenceInFile),
            chain("a self-signed server beside a CA", [.root, own], [own], differenceInFile),
        ]
    }

    private var asCA: [ChainCase] {
        let root = CertificateRecipe.root.changed(change)
        let below = CertificateRecipe.intermediate.issued(by: root)
        let middle = CertificateRecipe.intermediate.changed(change)
        let server = CertificateRecipe.server.issued(by: middle)
        return [
            chain("a root", [root], [server.issued(by: below), below], differenceInFile),
            chain("a CA from the server", [.root], [server, middle], differenceIfSent),
            chain("an anchor", [middle], [server, middle], differenceInFile),
            chain("an anchor beside its root", [.root, middle], [server], differenceInFile),
        ]
    }

    private func chain(
        _ place: String,
        _ trusted: [CertificateRecipe],
        _ sent: [CertificateRecipe],
        _ difference: ChainCase.Difference?
    ) -> ChainCase {
        ChainCase("\(place), \(name)", trusted: trusted, sent: sent, cause: cause, difference: difference)
    }
}
