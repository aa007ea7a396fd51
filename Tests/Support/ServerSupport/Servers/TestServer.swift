import Glibc
import Synchronization
package import TestSupport

/// A real server on a loopback port, in a temporary folder of its own. It dies with the test process.
package protocol TestServer: Sendable {
    var process: ServerProcess { get }
}

extension TestServer {
    /// The port without TLS, which every server has.
    package var port: Int { process.port }

    /// The port with TLS, if the server has one.
    package var tlsPort: Int? { process.tlsPort }

    /// The address for clients: host and port.
    package var address: String { "127.0.0.1:\(port)" }

    package var folder: TemporaryFolder { process.folder }

    /// What the server has written so far.
    package var log: String { folder.text("log") }

    /// The pid of the server; `nil` if the server is not running.
    package var pid: Int32? { process.child.withLock { $0?.pid } }

    /// Kills the server with `SIGKILL`.
    package func kill() async throws {
        try await blocking { [process] in process.end(.now) }
    }

    /// Freezes the server. Its connections stay open, and the kernel accepts new ones, but nothing is answered.
    package func pause() async throws {
        let child = process.child.withLock { $0 }
        try await blocking { child?.pause() }
    }

    /// Resumes the server after ``pause()``.
    package func resume() {
        process.child.withLock { $0?.signal(SIGCONT) }
    }
}

/// Calls `start` up to five times, for as long as it fails because another program has taken a port first. `start` must
/// choose new ports each time.
package func onFreePorts<Servers>(_ start: () async throws -> Servers) async throws -> Servers {
    for _ in 1..<5 {
        do {
            return try await start()
        } catch let failure as TestFailure where failure.description.contains("Address already in use") {}
    }
    return try await start()
}

/// The second port of a ``TestServer``, with TLS.
package struct TLSPort: Sendable {
    /// Whether clients have to show a certificate.
    package enum Clients: Sendable {
        case neednot, must
    }

    package let certificates: TestCertificates
    package let clients: Clients

    package init(certificates: TestCertificates, clients: Clients = .neednot) {
        (self.certificates, self.clients) = (certificates, clients)
    }
}
