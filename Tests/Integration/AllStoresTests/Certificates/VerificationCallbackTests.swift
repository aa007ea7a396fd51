import DistributedLocks
import Foundation
import NIOCore
import NIOSSL
import TestSupport
import Testing

@testable import NetworkSupport
@testable import ServerSupport

/// Real handshakes in which NIOSSL's deprecated verification callback is not called, is ignored, or skips an anchor (a
/// trusted CA).
///
/// The client's `ServerVerifier` judges a server by the certificates that BoringSSL reports to that callback. If a
/// later NIOSSL drops the callback or its result, the server must be refused, and no data may pass in either direction.
/// A good server must still be accepted where BoringSSL rightly leaves out the anchor.
@Suite(.timeLimit(.minutes(20))) struct VerificationCallbackTests {
    /// What the handler that encrypts does with the callback of a `ServerVerifier`.
    private enum Callback {
        case obeyed, ignored, neverCalled
    }

    /// Stands in for the protocol handlers of a lock store, which use a connection once they hear of its handshake.
    private final class EventCounter: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        var handshakes = 0

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if "\(event)".contains("handshakeCompleted") { handshakes += 1 }
        }
    }

    private struct Outcome: Equatable {
        var refusal: CertificateRefusal?
        var handshakes = 0
        var serverHasRead = false
        var clientHasRead = false
    }

    private static let versions: [TLSVersion] = [.tlsv12, .tlsv13]

    @Test(arguments: versions)
    func `A good server is accepted if NIOSSL calls the verification callback`(version: TLSVersion) async throws {
        let outcome = try await Self.connect(version, callback: .obeyed)
        #expect(outcome == Outcome(handshakes: 1, serverHasRead: true, clientHasRead: true))
    }

    @Test(arguments: versions)
    func `No data passes if NIOSSL never calls the verification callback`(version: TLSVersion) async throws {
        let outcome = try await Self.connect(version, callback: .neverCalled)
        #expect(outcome == Outcome(refusal: .unexpectedReports))
        #expect(outcome.refusal?.description.contains("build with swift-nio-ssl 2.37") == true)
    }

    /// With `.ignored` BoringSSL has no CAs, so it fails even the good certificate. The verifier's own anchors include
    /// a CA with the issuer's name, so it assumes another CA of the same name, and calls the refusal `namesake`.
    @Test(arguments: versions)
    func `No data passes if NIOSSL ignores a refusal by the verification callback`(version: TLSVersion) async throws {
        let outcome = try await Self.connect(version, callback: .ignored)
        #expect(outcome == Outcome(refusal: .namesake("root")))
    }

    /// Its authority key identifier has another serial number, so BoringSSL does not take it for a root.
    private static let unreportedRoot = CertificateRecipe.root.with("authorityKeyIdentifier", "DER:300582037fffff")
        .changed { $0.hasTrustSettings = true }
    /// BoringSSL never reports a CA that has trust settings (OpenSSL's `TRUSTED CERTIFICATE`) and is no root.
    private static let unreportedIntermediate = CertificateRecipe.intermediate.changed { $0.hasTrustSettings = true }

    @Test func `A server is accepted below an anchor of the CA file that BoringSSL never reports`() async throws {
        let anchor = Self.unreportedRoot
        #expect(try await Self.refusal(of: [.server.issued(by: anchor)], belowCAFile: anchor) == nil)
    }

    @Test func `A server is accepted below a CA of the system that BoringSSL never reports`() async throws {
        let anchor = Self.unreportedIntermediate
        #expect(try await Self.refusal(of: [.server.issued(by: anchor)], belowSystemCA: anchor) == nil)
    }

    @Test func `SHA-1 is refused below an anchor of the CA file that BoringSSL never reports`() async throws {
        let anchor = Self.unreportedRoot
        let server = CertificateRecipe.server.issued(by: anchor).changed { $0.hash = "sha1" }
        #expect(try await Self.refusal(of: [server], belowCAFile: anchor)?.contains("SHA-1") == true)
    }

    @Test func `SHA-1 is refused below a CA of the system that BoringSSL never reports`() async throws {
        let anchor = Self.unreportedIntermediate
        let server = CertificateRecipe.server.issued(by: anchor).changed { $0.hash = "sha1" }
        #expect(try await Self.refusal(of: [server], belowSystemCA: anchor)?.contains("SHA-1") == true)

        let lower = CertificateRecipe.authority(.init("lower")).issued(by: anchor).changed { $0.hash = "sha1" }
        let refusal = try await Self.refusal(of: [.server.issued(by: lower), lower], belowSystemCA: anchor)
        #expect(refusal?.contains("SHA-1") == true)
    }

    @Test func `A root of the system may have signed itself with SHA-1`() async throws {
        let root = CertificateRecipe.root.changed { $0.hash = "sha1" }
        #expect(try await Self.refusal(of: [.server.issued(by: root)], belowSystemCA: root) == nil)
    }

    private static func refusal(
        of sent: [CertificateRecipe],
        belowCAFile anchor: CertificateRecipe
    ) async throws -> String? {
        try await blocking { try CertificateWorkshop().refusal(of: sent, trusting: [anchor]) }
    }

    private static func refusal(
        of sent: [CertificateRecipe],
        belowSystemCA anchor: CertificateRecipe
    ) async throws -> String? {
        try await blocking {
            let workshop = try CertificateWorkshop()
            let folder = workshop.folder.file("system")
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
            _ = try workshop.file("system/anchor.pem", of: [anchor])
            try ChildProgram.run(["openssl", "rehash", folder])
            return try workshop.refusal(of: sent, trusting: nil, systemRoots: .file(folder))
        }
    }

    /// Builds the pipeline of `TLSClient.encrypt`, with a handler that behaves as a later NIOSSL might.
    private static func connect(_ version: TLSVersion, callback: Callback) async throws -> Outcome {
        try await blocking {
            let workshop = try CertificateWorkshop()
            let roots = try workshop.originals(of: [.root])
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.maximumTLSVersion = version
            configuration.trustRoots = .certificates(roots)
            // Without verification NIOSSL loads no CAs, so the callback refuses the server, but BoringSSL goes on.
            configuration.certificateVerification = callback == .ignored ? .none : .noHostnameVerification
            let context = try NIOSSLContext(configuration: configuration)
            let anchors = TrustAnchors(roots, at: WallClock.system.now)
            let verifier = ServerVerifier(ServerTLS(), host: "db.test", anchors: anchors, clock: .system)
            var handler = try verifier.makeEncryption(context)
            if callback == .neverCalled { handler = try NIOSSLClientHandler(context: context, serverHostname: nil) }
            let counter = EventCounter()
            let outcome = try workshop.connect(toServerSending: [.server.issued(by: .root)]) {
                try $0.pipeline.syncOperations.addHandlers(handler, verifier, counter)
            }
            return Outcome(
                refusal: try outcome.error.map { try #require($0 as? CertificateRefusal, "\($0)") },
                handshakes: counter.handshakes,
                serverHasRead: outcome.serverHasRead,
                clientHasRead: outcome.clientHasRead
            )
        }
    }
}
