import DistributedLocks
import NIOSSL

/// The certificates of a CA file (`ca=`), judged at one moment.
///
/// As in Go, each is a trust anchor: a root, an intermediate CA, or a server's own certificate. Which of them may issue
/// certificates depends on the time, so a value must be replaced once ``isCurrent(at:)`` is false.
struct TrustAnchors: Sendable {
    let certificates: [Certificate]
    /// The certificates that may issue server certificates at that moment. BoringSSL gets only these, since it takes
    /// the first issuer that it finds, tries no second one, and checks neither the CA flag nor the usage of an anchor.
    let issuers: [Certificate]
    private let moment: UnixTime

    init(_ originals: [NIOSSLCertificate], at now: UnixTime) {
        certificates = originals.compactMap(Certificate.init)
        issuers = certificates.filter { $0.flaw(as: .issuer, at: now) == nil }
        moment = now
    }

    /// Whether no certificate has expired or become valid since this value was made.
    func isCurrent(at now: UnixTime) -> Bool {
        certificates.allSatisfy { $0.flawOfDates(at: now) == $0.flawOfDates(at: moment) }
    }
}
