import DistributedLocks
import NIOSSL
import NetworkTestSupport
import TestSupport
import Testing

@testable import NetworkSupport

@Suite struct TLSClientTests {
    private let folder = TemporaryFolder()

    private func message(_ change: (inout ServerTLS) -> Void) -> String {
        var tls = ServerTLS()
        change(&tls)
        do {
            _ = try TLSClient(tls).prepare().context
            return ""
        } catch {
            return "\(error)"
        }
    }

    @Test func `Files that fit make a context`() throws {
        let root = try folder.file("ca.pem", TestCertificate.certificate, mode: 0o644)
        let chain = try folder.file("cert.pem", TestCertificate.certificate + "\n" + TestCertificate.certificate)
        let key = try folder.file("key.pem", TestCertificate.key)
        #expect(ServerTLS().verification == .full)
        #expect(message { _ in } == "")
        let all = message {
            $0.trustRoots = root
            ($0.certificateChain, $0.privateKey) = (chain, key)
        }
        #expect(all == "")
        #expect(message { $0.verification = .disabledForTestsOnly } == "")
    }

    @Test func `An error says which file and which option it is about, and what is wrong`() throws {
        let good = try folder.file("cert.pem", TestCertificate.certificate)
        let key = try folder.file("key.pem", TestCertificate.key)
        let other = try folder.file("other.pem", TestCertificate.otherKey)
        let text = try folder.file("text", "no certificate")
        let damaged = try folder.file("damaged", TestCertificate.certificate.replacing("MIIB", with: "AAAA"))
        #expect(message { $0.trustRoots = "/nowhere/ca.pem" }.contains("trusted certificates (ca) /nowhere/ca.pem"))
        #expect(message { $0.trustRoots = folder.path }.contains("\(folder.path) is not a regular file"))
        #expect(message { $0.trustRoots = text }.contains("\(text) has no certificates"))
        #expect(message { $0.trustRoots = damaged }.contains("\(damaged) has no certificates"))
        #expect(message { $0.trustRoots = key }.contains("\(key) has no certificates"))
        #expect(
            message { ($0.certificateChain, $0.privateKey) = (text, key) }.contains("certificate file (cert) \(text)")
        )
        #expect(
            message { ($0.certificateChain, $0.privateKey) = (good, "/nowhere") }.contains("key file (key) /nowhere")
        )
        #expect(message { ($0.certificateChain, $0.privateKey) = (good, text) }.contains("\(text) has no private key"))
        #expect(message { ($0.certificateChain, $0.privateKey) = (good, good) }.contains("\(good) has no private key"))
        #expect(
            message { ($0.certificateChain, $0.privateKey) = (good, other) }.contains("\(other) (key) does not match")
        )
        #expect(message { $0.certificateChain = good }.contains("needs its private key"))
        #expect(message { $0.trustRoots = "" }.contains("ca must name a PEM file"))
        let huge = try folder.file("huge", [UInt8](repeating: 10, count: 1 << 20 + 1))
        #expect(message { $0.trustRoots = huge }.contains("larger than"))
    }

    @Test func `Each attempt to connect sees the files as they are then`() throws {
        var tls = ServerTLS()
        tls.trustRoots = try folder.file("ca.pem", TestCertificate.certificate)
        tls.certificateChain = try folder.file("cert.pem", TestCertificate.certificate)
        tls.privateKey = try folder.file("key.pem", TestCertificate.key)
        let client = try TLSClient(tls)
        let first = try client.prepare().context
        #expect(try client.prepare().context === first)
        // In the middle of a rotation the key does not fit.
        _ = try folder.file("key.pem", TestCertificate.otherKey)
        #expect(throws: LockError.self) { try client.prepare().context }
        _ = try folder.file("key.pem", TestCertificate.key)
        #expect(try client.prepare().context === first)
        _ = try folder.file("ca.pem", TestCertificate.certificate + "\n")
        #expect(try client.prepare().context !== first)
    }

    @Test func `A fingerprint loads no CAs`() throws {
        var tls = ServerTLS()
        tls.fingerprints = [ServerTLS.exampleFingerprint]
        let configuration = try TLSClient(tls).prepare().context.configuration
        #expect(configuration.trustRoots == .certificates([]))
        #expect(configuration.additionalTrustRoots.isEmpty)
        #expect(configuration.certificateVerification == .noHostnameVerification)
    }

    @Test(arguments: [(false, NIOTLSCurve.x25519), (true, .secp256r1)])
    func `The preferred curve follows the post-quantum one`(prefersP256: Bool, curve: NIOTLSCurve) throws {
        var tls = ServerTLS()
        tls.prefersP256 = prefersP256
        let curves = try #require(TLSClient(tls).prepare().context.configuration.curves)
        #expect(curves.starts(with: [.x25519_MLKEM768, curve]))
    }
}
