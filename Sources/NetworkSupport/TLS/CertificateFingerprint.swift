import DistributedLocks
import NIOSSL

#if Fingerprints
    import Crypto
#endif

/// The SHA-256 digest of a certificate, as `openssl x509 -fingerprint -sha256` prints it.
///
/// The URL option `fingerprint=` pins a server's certificate by this digest, in place of a check against CAs. The text
/// is normalized, so equal digests compare equal. Computing one needs swift-crypto, and so the trait `Fingerprints`.
struct CertificateFingerprint: Hashable, Sendable, CustomStringConvertible {
    /// 64 hexadecimal digits in lower case.
    let description: String

    /// Reads the digits, with or without colons; `nil` for any other text.
    init?(_ text: String) {
        description = text.lowercased().filter { $0 != ":" }
        guard description.utf8.count == 64, description.allSatisfy(\.isHexDigit), description.allSatisfy(\.isASCII)
        else { return nil }
    }

    #if Fingerprints
        static let isAvailable = true

        init?(of certificate: NIOSSLCertificate) {
            guard let bytes = try? certificate.toDERBytes() else { return nil }
            var hash = SHA256()
            bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
            self.init(String(hex: hash.finalize()))
        }
    #else
        static let isAvailable = false

        init?(of certificate: NIOSSLCertificate) { nil }
    #endif
}

extension ServerTLS {
    /// A valid value, for the tables of options.
    package static let exampleFingerprint = String(repeating: "9f86d081", count: 8)

    /// ``fingerprints`` as the value of a URL option.
    package var fingerprintList: String? {
        get { fingerprints.isEmpty ? nil : fingerprints.joined(separator: ",") }
        set { fingerprints = newValue?.split(separator: ",", omittingEmptySubsequences: false).map(String.init) ?? [] }
    }

    /// Refuses fingerprints that are malformed, that this build cannot compute, or that contradict other options.
    func validateFingerprints() throws(LockError) {
        guard !fingerprints.isEmpty else { return }
        guard CertificateFingerprint.isAvailable else {
            throw .invalid("fingerprint needs the trait Fingerprints of the package swift-distributed-locks")
        }
        guard fingerprints.allSatisfy({ CertificateFingerprint($0) != nil }) else {
            throw .invalid("fingerprint takes 64 hexadecimal digits, as from openssl x509 -noout -fingerprint -sha256")
        }
        guard trustRoots == nil, verification == .full else {
            throw .invalid("fingerprint replaces the CA check; give fingerprint or ca, not both")
        }
    }
}
