import DistributedLocks
package import NIOCore
import Synchronization
import SystemCLibrary

/// Looks the names of hosts up.
package protocol Resolver: Sendable {
    /// The addresses of a host, the preferred ones first.
    ///
    /// The future fails with a ``ConnectionFailure``.
    func resolve(_ host: HostAddress, on eventLoop: any EventLoop) -> EventLoopFuture<[SocketAddress]>
}

/// The resolver of the system, which blocks. Each look-up has its own thread, so one that hangs delays no other.
package final class SystemResolver: Resolver {
    /// The look-ups under way: a resolver that hangs must not be asked again for the same host.
    private let pending = Mutex<[HostAddress: EventLoopFuture<[SocketAddress]>]>([:])
    private let lookUp: @Sendable (HostAddress) throws -> [SocketAddress]

    /// Makes a resolver; for one event loop.
    package convenience init() {
        self.init { try Self.lookUp($0) }
    }

    init(lookUp: @escaping @Sendable (HostAddress) throws -> [SocketAddress]) {
        self.lookUp = lookUp
    }

    /// The addresses of a host, the preferred ones first.
    package func resolve(_ host: HostAddress, on eventLoop: any EventLoop) -> EventLoopFuture<[SocketAddress]> {
        if let address = try? SocketAddress(ipAddress: host.host, port: host.port) {
            return eventLoop.makeSucceededFuture([address])
        }
        let (promise, pending) = pending.withLock { pending in
            if let future = pending[host] { return (EventLoopPromise<[SocketAddress]>?.none, future) }
            let promise = eventLoop.makePromise(of: [SocketAddress].self)
            pending[host] = promise.futureResult
            return (promise, promise.futureResult)
        }
        guard let promise else { return pending }
        // On the event loop, together with the delivery. If the thread did it, an attempt between the two would miss
        // the answer, and start another slow lookup.
        pending.whenComplete { _ in self.pending.withLock { _ = $0.removeValue(forKey: host) } }
        let error = BlockingThread.start(name: "Resolver") { promise.completeWith(Result { try self.lookUp(host) }) }
        if error != 0 {
            promise.fail(ConnectionFailure(.passing, "cannot resolve the name: the system has no thread left"))
        }
        return pending
    }

    /// Asks the system (https://www.rfc-editor.org/rfc/rfc3493, section 6.1).
    private static func lookUp(_ host: HostAddress) throws(ConnectionFailure) -> [SocketAddress] {
        var hints = addrinfo()
        #if canImport(Glibc)
            hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        #else
            hints.ai_socktype = SOCK_STREAM
        #endif
        var first: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(host.host, String(host.port), &hints, &first)
        guard code == 0 else { throw failure(code) }
        defer { freeaddrinfo(first) }
        var addresses: [SocketAddress] = []
        var next = first
        while let entry = next?.pointee {
            next = entry.ai_next
            guard let address = entry.ai_addr else { continue }
            switch entry.ai_family {
            case AF_INET:
                address.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { addresses.append(.init($0.pointee)) }
            case AF_INET6:
                address.withMemoryRebound(to: sockaddr_in6.self, capacity: 1) { addresses.append(.init($0.pointee)) }
            default: continue
            }
        }
        return addresses
    }

    /// All of them pass, also a name that does not exist: the record of a server may be gone for as long as that is
    /// restarted (Kubernetes removes those of a headless service with its pods).
    static func failure(_ code: Int32) -> ConnectionFailure {
        let text = gai_strerror(code).map { String(cString: $0) } ?? "error \(code)"
        return code == EAI_NONAME ? unknownHost : ConnectionFailure(.passing, "cannot resolve the name: \(text)")
    }

    /// The failure for a name that does not exist.
    package static let unknownHost = ConnectionFailure(
        .passing,
        "unknown host: there is no such name at the moment; is it spelled right in the URL?"
    )
}
