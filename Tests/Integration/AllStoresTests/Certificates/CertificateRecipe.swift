/// A certificate for `openssl ca` to make.
struct CertificateRecipe: Hashable, Sendable {
    /// A name with a key.
    struct Party: Hashable, Sendable {
        var name: String
        /// Equal labels stand for one key.
        var key: String
        /// As for `openssl req -newkey`.
        var algorithm = ["ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]

        init(_ name: String) {
            self.name = name
            key = name
        }
    }

    var subject: Party
    /// `nil` if it is self-signed.
    var issuer: Party?
    /// As in a configuration file of OpenSSL.
    var extensions: [String: String]
    var years = 2020...2120
    var hash = "sha256"
    /// As for `openssl ca -sigopt`.
    var signatureOptions: [String] = []
    /// Whether it is a `TRUSTED CERTIFICATE` for servers.
    var hasTrustSettings = false

    static let root = authority(Party("root"))
    static let intermediate = authority(Party("intermediate")).issued(by: root)
    static let server = Self(
        subject: Party("server"),
        extensions: ["basicConstraints": "CA:FALSE", "subjectAltName": "DNS:db.test,IP:192.0.2.1"]
    )

    static func authority(_ subject: Party) -> Self {
        Self(subject: subject, extensions: ["basicConstraints": "critical,CA:TRUE"])
    }

    func issued(by issuer: Self) -> Self { changed { $0.issuer = issuer.subject } }

    func with(_ name: String, _ value: String?) -> Self { changed { $0.extensions[name] = value } }

    func valid(in years: ClosedRange<Int>) -> Self { changed { $0.years = years } }

    func changed(_ change: (inout Self) -> Void) -> Self {
        var copy = self
        change(&copy)
        return copy
    }
}
