import DistributedLocks
import NIOSSL

/// The certificates of a CA file at one moment. As in Go, each of them is a trust anchor.
struct TrustAnchors: Sendable {
    let certificates: [Certificate]
    /// Those that may issue server certificates now. BoringSSL gets no others: it takes the first issuer that it finds,
    /// tries no second one, and checks neither its CA flag nor its usage.
    let issuers: [Certificate]
    private let moment: UnixTime

    init(_ originals: [NIOSSLCertificate], at now: UnixTime) {
        certificates = originals.compactMap(Certificate.init)
        issuers = certificates.filter { $0.flaw(as: .issuer, at: now) == nil }
        moment = now
    }

    /// Whether none has expired or become valid since.
    func isCurrent(at now: UnixTime) -> Bool {
        certificates.allSatisfy { $0.flawOfDates(at: now) == $0.flawOfDates(at: moment) }
    }
}
