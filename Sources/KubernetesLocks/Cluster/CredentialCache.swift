import DistributedLocks
import NIOPosix
import Synchronization

/// Caches the credentials for the API server, and reloads them so that they can be rotated while locks are held.
///
/// Files are reread every minute and after a failed connection. A credential plugin is rerun in the background before
/// its credentials expire, and the CA is then reread with it. A 401 renews the credentials at once. Only one load runs
/// at a time, and a failed one leaves the last credentials in use.
final class CredentialCache: Sendable {
    private typealias Load = Latch<Result<Credentials, LockError>>

    private struct State {
        var current: Credentials?
        /// When to reload; `nil` for a plugin's credentials without an expiry.
        var due: LeaseClock.Instant?
        /// The last load, and when it ended; `end` is `nil` while it runs.
        var load: (result: Load, end: LeaseClock.Instant?)?
    }

    private let cluster: Cluster
    private let clock: LeaseClock
    private let wallClock: WallClock
    private let state = Mutex(State())

    init(_ cluster: Cluster, clock: LeaseClock, wallClock: WallClock) {
        self.cluster = cluster
        self.clock = clock
        self.wallClock = wallClock
    }

    /// The current credentials; starts a reload if one is due. Waits for a plugin only if there are none yet, or if
    /// they are those that the server has `rejected`.
    func credentials(replacing rejected: Credentials? = nil) async throws -> Credentials {
        guard let source = cluster.source else { return Credentials() }
        let known = state.withLock { $0 }
        guard let current = known.current, current != rejected else { return try await load(source).value().get() }
        guard let due = known.due, due <= clock.now else { return current }
        _ = load(source)
        return state.withLock { $0.current } ?? current
    }

    /// Rereads the files, since the certificates may have been rotated. A plugin is not rerun, or an outage would run
    /// it all the time.
    func connectionFailed() {
        guard let source = cluster.source, !source.hasPlugin else { return }
        _ = load(source)
    }

    /// Starts a load, or returns the one that is running or has just ended.
    private func load(_ source: CredentialSource) -> Load {
        // A plugin may ask an identity provider, so its runs are rate-limited.
        let pause = source.hasPlugin ? Duration.seconds(2) : .zero
        let fresh = Load()
        let load = state.withLock { state in
            if let load = state.load, load.end.map({ $0.duration(to: clock.now) < pause }) ?? true {
                return load.result
            }
            state.load = (fresh, nil)
            return fresh
        }
        guard load === fresh else { return load }
        if source.hasPlugin {
            NIOThreadPool.singleton.submit { _ in load.open(self.read(source)) }
        } else {
            load.open(read(source))
        }
        return load
    }

    /// Loads the credentials, stores them, and sets the time of the next reload. Blocks while a plugin runs.
    private func read(_ source: CredentialSource) -> Result<Credentials, LockError> {
        let result = Result { () throws(LockError) in keepingLastToken(try source.load(on: clock), of: source) }
        state.withLock { state in
            state.load?.end = clock.now
            state.current = (try? result.get()) ?? state.current
            let rest = state.current?.expiry.map {
                min(max(($0 - wallClock.now) * 4 / 5, .seconds(10)), .seconds(86_400))
            }
            // A token file that has been empty from the start may be filled at any moment.
            let fileInterval: Duration = state.current?.token == "" ? .zero : .seconds(60)
            state.due = (source.hasPlugin ? rest : fileInterval).map(clock.now.advanced(by:))
        }
        return result.mapError { .denied(store: cluster.configuration.label, reason: "\($0)") }
    }

    /// Keeps the last token if its file is empty, as it is for a moment when it is rewritten in place. The server takes
    /// an empty token for an anonymous user and answers with 403, which does not cause a reload.
    private func keepingLastToken(_ loaded: Credentials, of source: CredentialSource) -> Credentials {
        guard loaded.token == "", !source.hasPlugin, let last = state.withLock({ $0.current }) else { return loaded }
        var credentials = loaded
        credentials.token = last.token
        return credentials
    }
}
