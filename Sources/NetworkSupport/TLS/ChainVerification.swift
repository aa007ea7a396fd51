import DistributedLocks

/// Decides whether to accept one server's certificate chain, from BoringSSL's reports on it.
///
/// BoringSSL builds the chain and checks its signatures. It reports each certificate as passed or failed, without a
/// reason. This value adds the host name check and the rules of OpenSSL that BoringSSL lacks. It overrules a failure
/// only for an intermediate CA of the CA file, or if the file has the server's own certificate (a pinned server).
///
/// The reports come in this order:
///
/// 1. The top certificate fails, unless it is a trusted root.
/// 2. Certificates that the server has sent fail if their extensions do not fit.
/// 3. From the top down, each passes if its signature and dates are right. Before swift-nio-ssl 2.38.1, a top that is
///    no root is skipped.
/// 4. Certificates that break a name constraint fail.
///
/// Certificates outside the chain are never reported. NIOSSL does not promise this order, so a success out of order
/// refuses the server, and so does ``checkCompletion()`` if reports are missing at the end.
struct ChainVerification {
    let server: Certificate
    /// The name or address that the server's certificate must have; `nil` if any will do.
    let identity: ServerIdentity?
    /// The CA file; `nil` for the CAs of the system.
    let anchors: TrustAnchors?
    let now: UnixTime
    /// The intermediate CA of the CA file at which the chain ends. BoringSSL reports it as failed, since NIOSSL cannot
    /// set the flag that allows partial chains.
    private var intermediateAnchor: Certificate?
    private var hasAnchorPassed = false
    private var passed: [Certificate] = []
    /// Whether the latest report has led to a successful check of the server's own certificate.
    private var isComplete = false

    init(of server: Certificate, for identity: ServerIdentity?, anchors: TrustAnchors?, at now: UnixTime) {
        self.server = server
        self.identity = identity
        self.anchors = anchors
        self.now = now
    }

    /// The certificates that are verified so far, from the top down.
    var chain: [Certificate] { intermediateAnchor.map { [$0] + passed } ?? passed }

    var trustedIssuers: [Certificate] { anchors?.issuers ?? [] }

    /// Whether the CA file has the server's own certificate, so that its issuers do not matter.
    private var isPinned: Bool { anchors?.certificates.contains(server) ?? false }

    /// Handles the report that a certificate has failed. Throws unless the failure is overruled.
    mutating func fail(_ certificate: Certificate) throws(CertificateRefusal) {
        isComplete = false
        if isPinned {
            try checkServer()
            // No success follows if BoringSSL has found no issuer for the server.
            isComplete = true
            return
        }
        guard chain.isEmpty, trustedIssuers.contains(certificate) else { throw cause(ofFailed: certificate) }
        intermediateAnchor = certificate
    }

    /// Handles the report that a certificate has passed. The server's own comes last, and starts the added checks.
    mutating func pass(_ certificate: Certificate) throws(CertificateRefusal) {
        isComplete = false
        if passed.isEmpty, certificate == intermediateAnchor {
            // A root has failed for a reason, such as trust settings that do not allow servers.
            guard !certificate.isRoot else { throw .untrusted }
            guard !hasAnchorPassed else { throw .unexpectedReports }
            hasAnchorPassed = true
            return
        }
        guard mayPassNext(certificate) else { throw .unexpectedReports }
        passed.append(certificate)
        guard certificate == server else { return }
        if !isPinned { try checkIssuers() }
        try checkServer()
        guard CertificatePolicies.areMet(by: belowTop.map(\.fields)) else { throw .noPolicy }
        isComplete = true
    }

    /// To be called after the last report. Throws unless the reports have ended with the check of the server.
    func checkCompletion() throws(CertificateRefusal) {
        guard isComplete else { throw .unexpectedReports }
    }

    /// The whole verification if the CA file has no usable CA, so that only a pinned server can be accepted. There are
    /// no reports then. The certificates in `sent` only serve to explain a refusal.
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

    /// Whether a success fits the expected order: first an anchor, then each certificate right after its issuer.
    private func mayPassNext(_ certificate: Certificate) -> Bool {
        if let issuer = chain.last { return certificate.mayBeIssued(by: issuer) }
        // Any top will do for a pinned server. The system's CAs are not known here. Before swift-nio-ssl 2.38.1,
        // one that has trust settings and is no root is never reported.
        guard anchors != nil, !isPinned else { return true }
        return trustedIssuers.contains { $0 == certificate || ($0.mayGoUnreported && certificate.mayBeIssued(by: $0)) }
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
        // Only the anchor's signature does not matter. If the anchor was not reported, the path begins below it.
        let beginsWithAnchor = path.first.map(isAnchor) ?? false
        let belowAnchor = path.dropFirst(beginsWithAnchor ? 1 : 0)
        if let weak = belowAnchor.first(where: \.fields.hasWeakSignature) {
            throw refusal(of: weak, for: .weakSignature)
        }
    }

    /// Whether the top of a verified path is trusted itself. Of the system's CAs only a root counts, so another
    /// top is checked like any issuer.
    private func isAnchor(_ top: Certificate) -> Bool {
        anchors == nil ? top.isRoot : trustedIssuers.contains(top)
    }

    /// The chain without its anchor, for the policy check. If it is unclear whether the first certificate is the
    /// anchor, it stays, which can only make that check stricter.
    private var belowTop: ArraySlice<Certificate> {
        guard intermediateAnchor == nil, let first = passed.first, first.isRoot else { return passed[...] }
        let isRoot = anchors?.certificates.contains(first) ?? true
        return passed.dropFirst(isRoot ? 1 : 0)
    }
}
