import DistributedLocks
import NIOCore
import NetworkSupport

/// A server that serves, but not this client. Each server has its own users and passwords, so one login proves nothing
/// about the others.
struct FailedLogin: Sendable {
    let server: Endpoint
    let error: any Error

    /// Logs in at all of these servers at once, and returns the failures.
    static func collect(
        at servers: [Endpoint],
        _ configuration: ZooKeeperConfiguration,
        on platform: ClientPlatform
    ) async -> [FailedLogin] {
        await withTaskGroup(of: FailedLogin?.self) { group in
            for server in servers {
                group.addTask { await logIn(at: server, configuration, on: platform) }
            }
            let outcomes = await group.reduce(into: []) { $0.append($1) }
            return outcomes.compactMap(\.self).sorted { "\($0.server)" < "\($1.server)" }
        }
    }

    private static func logIn(
        at server: Endpoint,
        _ configuration: ZooKeeperConfiguration,
        on platform: ClientPlatform
    ) async -> FailedLogin? {
        var configuration = configuration
        configuration.addresses = configuration.addresses.filter { $0.serverName == server.name }
        let dialer = PinnedDialer(base: platform.dialer, endpoint: server, eventLoop: platform.executor.eventLoop)
        let store = ZooKeeperStore(configuration, on: platform.dialing(by: dialer))
        var failure: FailedLogin?
        do {
            try await store.client.attached(.patient(until: store.requestDeadline))
            // A server that requires a login refuses a client without one only at its first request.
            _ = try await store.client.send(.exists(path: "/"), until: store.requestDeadline)
        } catch let error as ServerError where error == .noAuth {
            // The login has worked. ACLs are the same on all servers, and have their own check.
        } catch {
            failure = FailedLogin(server: server, error: store.translate(error))
        }
        // A task of its own, so that a cancellation does not skip the cleanup.
        await Task { await store.close() }.value
        return failure
    }
}

/// Finds only one of the addresses of a name.
private struct PinnedDialer: Dialer {
    let base: any Dialer
    let endpoint: Endpoint
    let eventLoop: any EventLoop

    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        eventLoop.makeSucceededFuture([endpoint])
    }

    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        base.open(endpoint, receiver)
    }
}
