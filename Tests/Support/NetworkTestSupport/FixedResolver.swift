package import NIOCore
package import NetworkSupport
import Synchronization

/// A resolver that knows what a test tells it.
package final class FixedResolver: Resolver {
    private let answers: Mutex<[String: Result<[SocketAddress], ConnectionFailure>]>

    /// Knows the addresses of one host.
    ///
    /// - Throws: If an address is none.
    package init(_ host: String, _ addresses: (String, Int)...) throws {
        answers = Mutex([host: .success(try addresses.map { try SocketAddress(ipAddress: $0.0, port: $0.1) })])
    }

    /// Knows that a host cannot be looked up.
    package init(_ host: String, _ failure: ConnectionFailure) {
        answers = Mutex([host: .failure(failure)])
    }

    /// From now on a host has other addresses.
    ///
    /// - Throws: If an address is none.
    package func set(_ host: String, _ addresses: (String, Int)...) throws {
        let addresses = try addresses.map { try SocketAddress(ipAddress: $0.0, port: $0.1) }
        answers.withLock { $0[host] = .success(addresses) }
    }

    package func resolve(_ host: HostAddress, on eventLoop: any EventLoop) -> EventLoopFuture<[SocketAddress]> {
        let unknown = Result<[SocketAddress], ConnectionFailure>.failure(SystemResolver.unknownHost)
        let answer = answers.withLock { $0[host.host] } ?? unknown
        return eventLoop.makeCompletedFuture(answer.mapError { $0 })
    }
}
