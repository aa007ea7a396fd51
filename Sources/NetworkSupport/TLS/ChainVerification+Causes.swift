// Works out why a chain was refused, for the error message. NIOSSL's callback says which certificate has failed, but
// not why, so the cause is inferred from that certificate and from the part of the chain that has passed.
// Nothing here decides whether a chain is accepted: a wrong guess only gives a misleading message.
extension ChainVerification {
    /// The most likely reason why BoringSSL has reported this certificate as failed.
    func cause(ofFailed certificate: Certificate) -> CertificateRefusal {
        // BoringSSL checks name constraints after the whole chain has passed.
        if chain.last == server { return brokenConstraint(by: certificate) }
        if let flaw = server.flaw(as: .server, at: now) { return .unfit(flaw) }
        let role: Certificate.Role = certificate == server ? .server : .issuer
        if let flaw = certificate.flaw(as: role, at: now) { return refusal(of: certificate, for: flaw) }
        if chain.isEmpty, certificate.isSelfIssued { return role == .server ? .selfSigned : .untrusted }
        if let flaw = certificate.flawBelowAnchor(as: role) { return refusal(of: certificate, for: flaw) }
        if role == .issuer, exceedsPathLength(certificate) { return .pathTooLong(certificate.name) }
        if let issuer = chain.last { return failedSignature(of: certificate, by: issuer) }
        if let unfit = unfitAnchor(above: certificate) { return unfit }
        return trustedIssuers.first(where: certificate.namesAsIssuer).map { .namesake($0.name) } ?? .untrusted
    }

    func refusal(of certificate: Certificate, for flaw: CertificateFlaw) -> CertificateRefusal {
        certificate == server ? .unfit(flaw) : .unfitIssuer(certificate.name, flaw)
    }

    /// The flaw of a certificate's issuer, if the CA file has that issuer but it was withheld from BoringSSL as unfit.
    func unfitAnchor(above certificate: Certificate) -> CertificateRefusal? {
        guard !certificate.isSelfIssued else { return nil }
        guard let issuer = anchors?.certificates.first(where: certificate.namesAsIssuer) else { return nil }
        return issuer.flaw(as: .issuer, at: now).map { .unfitIssuer(issuer.name, $0) }
    }

    private func failedSignature(of certificate: Certificate, by issuer: Certificate) -> CertificateRefusal {
        if let name = issuer.fields.keyAlgorithm.unsupportedKey {
            return .unfitIssuer(issuer.name, .unsupportedKey(name))
        }
        if let name = certificate.fields.signatureAlgorithm.unsupportedSignature {
            return refusal(of: certificate, for: .unsupportedSignature(name))
        }
        return .wrongSignature(issuer.name)
    }

    /// Guesses whether a CA has failed because of its path length. The CAs below it have not been reported yet, so
    /// they cannot be counted.
    private func exceedsPathLength(_ issuer: Certificate) -> Bool {
        guard let limit = issuer.extensions.pathLength, !server.namesAsIssuer(issuer) else { return false }
        return limit == 0 || trustedIssuers.contains(where: issuer.namesAsIssuer)
    }

    private func brokenConstraint(by certificate: Certificate) -> CertificateRefusal {
        let limited = chain.prefix { $0 != certificate }.filter { $0.extensions.has(.nameConstraints) }
        if certificate.extensions.namesAddresses, let issuer = limited.last(where: \.extensions.constrainsAddresses) {
            return .addressConstraints(issuer.name)
        }
        return limited.isEmpty ? .malformed : .outsideNameConstraints
    }
}
