import SwiftASN1

/// Checks that some certificate policy holds for a whole chain, if a certificate in it requires one (RFC 5280, section
/// 6.1). A value is the state of that algorithm on its way from the anchor down to the server.
///
/// BoringSSL makes the same check as its last step. It reports a failure without a certificate, and NIOSSL's
/// verification callback traps on such a report. To prevent that crash, the client refuses the chain earlier, so this
/// check must never be more lenient than BoringSSL's.
struct CertificatePolicies {
    private enum Policy: Hashable {
        case any
        case named(ArraySlice<UInt8>?)

        init(_ node: ASN1Node?) {
            self = node?.objectIdentifier == "2.5.29.32.0" ? .any : .named(node?.bytes)
        }
    }

    /// The policies that hold for the certificates so far.
    private var valid: Set<Policy> = [.any]
    // The RFC's explicit_policy, policy_mapping and inhibit_anyPolicy. Each counts down the certificates until its
    // restriction applies.
    private var untilPolicyIsRequired = Int.max
    private var untilMappingEnds = Int.max
    private var untilAnyPolicyEnds = Int.max

    /// Checks the certificates below the anchor, ordered from the top down to the server's.
    static func areMet(by path: [CertificateFields]) -> Bool {
        guard path.contains(where: { $0.extensions.has(.policyConstraints) }) else { return true }
        var state = CertificatePolicies()
        for (index, certificate) in path.enumerated() {
            let isIssuer = index < path.count - 1
            // A self-issued CA certificate only links two keys of one CA, so the RFC does not count it.
            let isRollover = isIssuer && certificate.hasIdenticalNames
            state.narrow(to: certificate.extensions, isRollover: isRollover)
            if isIssuer { state.map(by: certificate.extensions) }
            if !isRollover { state.countDown() }
            state.constrain(by: certificate.extensions)
        }
        return state.untilPolicyIsRequired > 0 || !state.valid.isEmpty
    }

    private mutating func narrow(to extensions: CertificateExtensions, isRollover: Bool) {
        var listed = Set(extensions.elements(of: .policies).map { Policy($0[0]) })
        if untilAnyPolicyEnds <= 0, !isRollover { listed.remove(.any) }
        let inherited = listed.contains(.any) ? valid : []
        valid = inherited.union(listed.filter(isValid))
    }

    private mutating func map(by extensions: CertificateExtensions) {
        let mappings = extensions.elements(of: .policyMappings).map { (from: Policy($0[0]), to: Policy($0[1])) }
        let targets = mappings.filter { isValid($0.from) }.map(\.to)
        valid.subtract(mappings.map(\.from))
        if untilMappingEnds > 0 { valid.formUnion(targets) }
    }

    private mutating func countDown() {
        untilPolicyIsRequired -= 1
        untilMappingEnds -= 1
        untilAnyPolicyEnds -= 1
    }

    private mutating func constrain(by extensions: CertificateExtensions) {
        let constraints = extensions[.policyConstraints]
        untilPolicyIsRequired = min(untilPolicyIsRequired, constraints?[tag: 0]?.limit ?? .max)
        untilMappingEnds = min(untilMappingEnds, constraints?[tag: 1]?.limit ?? .max)
        untilAnyPolicyEnds = min(untilAnyPolicyEnds, extensions[.inhibitAnyPolicy]?.limit ?? .max)

        // An unreadable policy extension fails the chain.
        let kinds: [CertificateExtensions.Kind] = [.policyConstraints, .policyMappings, .inhibitAnyPolicy]
        if kinds.contains(where: { extensions.has($0) && extensions[$0] == nil }) {
            untilPolicyIsRequired = 0
            valid = []
        }
    }

    private func isValid(_ policy: Policy) -> Bool { valid.contains(policy) || valid.contains(.any) }
}
