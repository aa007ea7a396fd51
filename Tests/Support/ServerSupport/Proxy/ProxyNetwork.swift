import DistributedLocksTesting
import TestSupport

/// The network of a ``StoreFixture``: its first client is connected through a proxy, and the others are not.
package struct ProxyNetwork<Wire: ProxiedProtocol>: FixtureNetwork {
    private let proxy: FaultProxy<Wire>
    /// Whether the first client has been made.
    private let hasFirst = Shared(false)

    package init(_ proxy: FaultProxy<Wire>) {
        self.proxy = proxy
    }

    /// The port for the next client that the fixture makes: the first client gets that of the proxy.
    ///
    /// - Parameter server: The port for the others.
    /// - Returns: The port.
    package func nextPort(_ server: Int) -> Int {
        hasFirst.withLock { hasFirst in
            defer { hasFirst = true }
            return hasFirst ? server : proxy.port
        }
    }

    package func holdRequests() { proxy.stall(.requests) }

    package func holdReplies() { proxy.stall(.replies) }

    package func cut() { proxy.abandon() }

    /// Waits also until the servers have read what was sent on connections that have ended.
    package func deliver() async throws {
        proxy.flow()
        try await waitUntil("the end of the connections that were cut") { proxy.abandonedCount == 0 }
    }
}
