import DistributedLocks
import Foundation
import NIOCore
import NIOEmbedded
import NIOSSL
import TestSupport

@testable import NetworkSupport
@testable import ServerSupport

/// Makes each certificate once, and has chains judged by OpenSSL and by the client. Its methods block.
final class CertificateWorkshop {
    let folder: TemporaryFolder
    private var certificates: [CertificateRecipe: String] = [:]
    private var keys: [[String]: String] = [:]

    init() throws {
        folder = try TemporaryFolder()
        try folder.write("01\n", to: "serial")
        let configuration = """
            [test]
            database = \(folder.file("index"))
            serial = \(folder.file("serial"))
            policy = names
            [names]
            commonName = supplied

            """
        try folder.write(configuration, to: "configuration")
    }

    /// Writes certificates into one file, and returns its path.
    func file(_ name: String, of recipes: [CertificateRecipe]) throws -> String {
        let texts = try recipes.map { try String(contentsOfFile: certificate($0), encoding: .utf8) }
        try folder.write(texts.joined(), to: name)
        return folder.file(name)
    }

    func isAcceptedByOpenSSL(_ chain: ChainCase) throws -> Bool {
        let trusted = try file("trusted", of: chain.trusted)
        let sent = try file("sent", of: chain.sent)
        do {
            try ChildProgram.run([
                "openssl", "verify", "-purpose", "sslserver", "-partial_chain", "-auth_level", "2",
                "-verify_hostname", "db.test", "-trusted", trusted, "-untrusted", sent, sent,
            ])
            return true
        } catch let error where "\(error)".contains("verification failed") {
            return false
        }
    }

    /// Shakes hands in memory.
    ///
    /// - Returns: The error of the client; `nil` if its data has reached the server.
    func refusal(
        of sent: [CertificateRecipe],
        trusting trusted: [CertificateRecipe]?,
        variables: [String: String] = [:],
        systemFolder: HashedFolder = .system
    ) throws -> String? {
        var options = ServerTLS()
        if let trusted {
            options.trustRoots = "ca"
            options.contents["ca"] = try Array(Data(contentsOf: URL(filePath: file("trusted", of: trusted))))
        }
        let server = EmbeddedChannel(handler: try serverHandler(sending: sent))
        let client = EmbeddedChannel()
        defer { [client, server].forEach(Self.end) }
        let system = SystemTrust(folder: systemFolder) { variables[$0] }
        try TLSClient(options, system: system).encrypt(client, to: "db.test")
        let address = try SocketAddress(ipAddress: "127.0.0.1", port: 1)
        server.connect(to: address, promise: nil)
        client.connect(to: address, promise: nil)
        client.writeAndFlush(ByteBuffer(string: "secret"), promise: nil)
        do {
            while let request = try client.readOutbound(as: ByteBuffer.self) {
                try server.writeInbound(request)
                while let reply = try server.readOutbound(as: ByteBuffer.self) { try client.writeInbound(reply) }
                client.embeddedEventLoop.run()
                try client.throwIfErrorCaught()
            }
        } catch {
            return "\(error)"
        }
        guard try server.readInbound(as: ByteBuffer.self) != nil else { throw TestFailure("the handshake is stuck") }
        return nil
    }

    private static func end(_ channel: EmbeddedChannel) {
        // Else TLS waits for the peer's last word.
        channel.pipeline.fireChannelInactive()
        _ = try? channel.finish()
    }

    private func serverHandler(sending sent: [CertificateRecipe]) throws -> NIOSSLServerHandler {
        let chain = try NIOSSLCertificate.fromPEMFile(file("sent", of: sent))
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: key(of: sent[0].subject), format: .pem))
        )
        return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
    }

    private func certificate(_ recipe: CertificateRecipe) throws -> String {
        if let path = certificates[recipe] { return path }
        var words = ["openssl", "ca", "-batch", "-notext", "-config", folder.file("configuration"), "-name", "test"]
        words += try recipe.issuer.map { ["-cert", try certificate(.authority($0))] } ?? ["-selfsign"]
        words += ["-keyfile", try key(of: recipe.issuer ?? recipe.subject), "-md", recipe.hash]
        words += recipe.signatureOptions.flatMap { ["-sigopt", $0] }
        words += ["-in", try key(of: recipe.subject) + ".request", "-subj", "/CN=\(recipe.subject.name)"]
        words += ["-startdate", "\(recipe.years.lowerBound)0101000000Z"]
        words += ["-enddate", "\(recipe.years.upperBound)0101000000Z"]
        if !recipe.extensions.isEmpty {
            try folder.write(recipe.extensions.map { "\($0)=\($1)\n" }.sorted().joined(), to: "extensions")
            words += ["-extfile", folder.file("extensions")]
        }
        var path = folder.file("certificate-\(certificates.count)")
        try folder.write("", to: "index")
        try ChildProgram.run(words + ["-outdir", folder.path, "-out", path])
        if recipe.hasTrustSettings {
            try ChildProgram.run(["openssl", "x509", "-addtrust", "serverAuth", "-in", path, "-out", path + ".trusted"])
            path += ".trusted"
        }
        certificates[recipe] = path
        return path
    }

    private func key(of party: CertificateRecipe.Party) throws -> String {
        let label = [party.key] + party.algorithm
        if let path = keys[label] { return path }
        let path = folder.file("key-\(keys.count)")
        let words = ["openssl", "req", "-new", "-noenc", "-subj", "/CN=x", "-keyout", path, "-out", path + ".request"]
        try ChildProgram.run(words + ["-newkey"] + party.algorithm)
        keys[label] = path
        return path
    }
}
