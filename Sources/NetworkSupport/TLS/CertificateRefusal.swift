/// Why a server's certificate was refused.
enum CertificateRefusal: Error, Hashable, Sendable {
    /// The certificate itself has a flaw.
    case unfit(CertificateFlaw)
    /// The issuer with this name has one.
    case unfitIssuer(String, CertificateFlaw)
    /// The issuer with this name allows fewer CAs below it.
    case pathTooLong(String)
    /// The key of the issuer with this name does not verify the certificate below it.
    case wrongSignature(String)
    /// The issuer with this name is limited to some IP addresses, which BoringSSL cannot check.
    case addressConstraints(String)
    /// A CA of the file has the name of the issuer, but BoringSSL has passed it over.
    case namesake(String)
    /// An issuer is limited to other names.
    case outsideNameConstraints
    /// An issuer requires a certificate policy, and none holds for the whole chain.
    case noPolicy
    /// A certificate of the chain cannot be read.
    case malformed
    /// The certificate is self-signed.
    case selfSigned
    /// None of the authorities that are trusted has issued it, or the chain to one of them is broken.
    case untrusted
    /// The certificate is valid and trusted, but not for the expected server: it has these names.
    case otherServer(ServerIdentity, [ServerIdentity.AlternativeName])
    /// The certificate has this fingerprint, and not one of those that are trusted.
    case otherFingerprint(CertificateFingerprint)
    /// NIOSSL has not reported the chain, or not in the order that ``ChainVerification`` relies on.
    case unexpectedReports
}

extension CertificateRefusal: CustomStringConvertible {
    /// The problem, and the remedy.
    var description: String {
        switch self {
        case .unfit(let flaw): "its certificate \(flaw)"
        case .unfitIssuer(let name, let flaw): "its certificate is not trusted: the issuer '\(name)' \(flaw)"
        case .pathTooLong(let name):
            "its certificate is not trusted: the issuer '\(name)' allows fewer CAs below it (path length); shorten the chain"
        case .wrongSignature(let name):
            """
            its certificate is not trusted: a signature does not match the key of the issuer '\(name)'; if another CA \
            has the same name, name only the right one (ca=…)
            """
        case .addressConstraints(let name):
            """
            its certificate is not trusted: the issuer '\(name)' has name constraints for IP addresses, which the TLS \
            library cannot check; issue a certificate without addresses, or add the server's own to the CA file (ca=…)
            """
        case .namesake(let name):
            """
            its certificate is not trusted: '\(name)' in the CA file is another CA with the issuer's name, or is \
            malformed; name the current one (ca=…)
            """
        case .outsideNameConstraints:
            "its certificate is not trusted: it has a name outside the name constraints of its CA; issue another one"
        case .noPolicy:
            "its certificate is not trusted: it lacks a certificate policy that its CA requires; issue another one"
        case .malformed: "its certificate, or one of its chain, is malformed; issue another one"
        case .selfSigned:
            "its certificate is not trusted: it is self-signed; if that is right, name it (ca=…), or pin it (fingerprint=…)"
        case .untrusted:
            """
            its certificate is not trusted: no trusted CA has issued it; name yours (ca=…), or have the server send \
            its intermediate CAs, with the key usage keyCertSign
            """
        case .otherServer(let expected, let names): Self.describe(expected, names)
        case .otherFingerprint(let found):
            "its certificate has another fingerprint, \(found); if the provider has replaced it, update fingerprint=…"
        case .unexpectedReports:
            """
            its certificate could not be checked: this version of swift-nio-ssl does not report the chain as expected; \
            build with swift-nio-ssl 2.37, and report this to swift-distributed-locks
            """
        }
    }

    private static func describe(_ expected: ServerIdentity, _ names: [ServerIdentity.AlternativeName]) -> String {
        let shown = names.prefix(4).map { "\($0)" }.joined(separator: ", ") + (names.count > 4 ? ", …" : "")
        let found = names.isEmpty ? "nothing: it has no subject alternative names" : shown
        let remedy = expected.indicatedName == nil ? "address, name the host instead" : "name"
        return """
            its certificate is not for \(expected) but for \(found); issue one for this \(remedy), or say which name \
            to expect (server-name=…)
            """
    }
}
