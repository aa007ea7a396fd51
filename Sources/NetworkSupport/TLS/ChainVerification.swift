import DistributedLocks

/// Follows BoringSSL through the chain of one server, and adds the rules of OpenSSL that it lacks.
///
/// BoringSSL builds the chain, and reports on its certificates in this order. It does not say why one has failed.
///
/// 1. The top one fails, unless it is a trusted root.
/// 2. Those from the server fail if their extensions do not fit.
/// 3. From the top down, each passes if its signature and dates are right. A top one that is no root is skipped.
/// 4. Those that break a name constraint fail.
///
/// Other certificates that the server has sent are never reported.
struct ChainVerification {
    let server: Certificate
    /// `nil` if any name will do.
    let identity: ServerIdentity?
    /// `nil` for the CAs of the system.
    let anchors: TrustAnchors?
    let now: UnixTime
    /// The intermediate CA of the CA file at which the chain ends. NIOSSL does not offer the flag for partial chains.
    private var intermediateAnchor: Certificate?
    private var passed: [Certificate] = []

    init(of server: Certificate, for identity: ServerIdentity?, anchors: TrustAnchors?, at now: UnixTime) {
        self.server = server
        self.identity = identity
        self.anchors = anchors
        self.now = now
    }

    /// What is verified so far, from the top down.
    var chain: [Certificate] { intermediateAnchor.map { [$0] + passed } ?? passed }

    var trustedIssuers: [Certificate] { anchors?.issuers ?? [] }

    /// Whether the CA file has the server's own certificate, so that its issuers do not matter.
    private var isPinned: Bool { anchors?.certificates.contains(server) ?? false }

    /// Takes the report of a failure. Returns only if that failure does not matter.
    mutating func fail(_ certificate: Certificate) throws(CertificateRefusal) {
        if isPinned { return try checkServer() }
        guard chain.isEmpty, trustedIssuers.contains(certificate) else { throw cause(ofFailed: certificate) }
        intermediateAnchor = certificate
    }

    /// Takes the report of a success.
    mutating func pass(_ certificate: Certificate) throws(CertificateRefusal) {
        // It was not skipped, so it is a root, and has failed because of its trust settings.
        if passed.isEmpty, certificate == intermediateAnchor { throw .untrusted }
        passed.append(certificate)
        guard certificate == server else { return }
        if !isPinned { try checkIssuers() }
        try checkServer()
        guard CertificatePolicies.areMet(by: belowTop.map(\.fields)) else { throw .noPolicy }
    }

    /// The whole verification for a CA file without a usable CA. What was sent only serves to explain a refusal.
    func checkPin(sent: [Certificate]) throws(CertificateRefusal) {
        if isPinned { return try checkServer() }
        throw sent.lazy.compactMap(unfitAnchor).first ?? cause(ofFailed: server)
    }

    /// Checks the server's own certificate, but not who has issued it.
    func checkServer() throws(CertificateRefusal) {
        if let flaw = server.flaw(as: .server, at: now) { throw .unfit(flaw) }
        guard let identity else { return }
        let names = server.extensions.alternativeNames
        guard names.contains(where: identity.matches) else { throw .otherServer(identity, names) }
    }

    private func checkIssuers() throws(CertificateRefusal) {
        // BoringSSL climbs as far as the CA file goes, but trust begins at the lowest anchor.
        let path = chain.dropFirst(chain.lastIndex(where: trustedIssuers.contains) ?? 0)
        var casBelow = 0
        for issuer in path.dropLast().reversed() {
            if let flaw = issuer.flaw(as: .issuer, at: now) { throw refusal(of: issuer, for: flaw) }
            if let limit = issuer.extensions.pathLength, casBelow > limit { throw .pathTooLong(issuer.name) }
            if !issuer.isSelfIssued { casBelow += 1 }
        }
        if let weak = path.dropFirst().first(where: \.fields.hasWeakSignature) {
            throw refusal(of: weak, for: .weakSignature)
        }
    }

    /// The chain without its top. In doubt the first certificate stays, which makes the check of policies stricter.
    private var belowTop: ArraySlice<Certificate> {
        guard intermediateAnchor == nil, let first = passed.first, first.isRoot else { return passed[...] }
        let isRoot = anchors?.certificates.contains(first) ?? true
        return passed.dropFirst(isRoot ? 1 : 0)
    }
}
