/// A CA file, and the certificates that a server sends.
struct ChainCase: Sendable {
    /// A deliberate difference from OpenSSL, by its words in `docs/internals/certificates.md`.
    enum Difference: String, CaseIterable {
        case addressConstraints = "name constraints for IP addresses"
        case constraintsAboveAnchor = "name constraints of a root"
        case requiredPolicy = "lacks a policy"
        case strictLibrary = "rare extensions"
        case encoding = "a malformed extension"
        case signatureAlgorithm = "a signature with SHA-3"
        case keyAlgorithm = "a CA's key on another curve"
        case anyPurpose = "`anyExtendedKeyUsage`"
        case unfitIsIgnored = "an unfit CA in the file"
        case pinned = "whose issuer is unfit"

        var isAccepted: Bool { [.anyPurpose, .unfitIsIgnored, .pinned].contains(self) }
    }

    let name: String
    let trusted: [CertificateRecipe]
    let sent: [CertificateRecipe]
    /// A part of the error, if it is refused.
    let cause: String?
    let difference: Difference?

    init(
        _ name: String,
        trusted: [CertificateRecipe],
        sent: [CertificateRecipe],
        cause: String? = nil,
        difference: Difference? = nil
    ) {
        self.name = name
        self.trusted = trusted
        self.sent = sent
        self.cause = cause
        self.difference = difference
    }

    static let all = [
        CertificateVariant.chains, renewals, strangers, limits, encodings, policies, trustSettings, algorithms,
    ].flatMap(\.self)

    /// What is wrong with the client's verdict, if anything.
    func failure(in workshop: CertificateWorkshop) throws -> String? {
        let isAcceptedByOpenSSL = try workshop.isAcceptedByOpenSSL(self)
        guard difference?.isAccepted != isAcceptedByOpenSSL else { return "\(name): OpenSSL does not differ" }
        let mustAccept = difference?.isAccepted ?? isAcceptedByOpenSSL
        guard let refusal = try workshop.refusal(of: sent, trusting: trusted) else {
            return mustAccept ? nil : "\(name): wrongly accepted"
        }
        if mustAccept { return "\(name): wrongly refused: \(refusal)" }
        guard let cause, refusal.contains(cause) else { return "\(name): wrong cause: \(refusal)" }
        return nil
    }
}
