import Logging
import ServiceLifecycle

/// The leaders of an ``Election`` in sequence; `nil` while there is none.
public struct Leaders: AsyncSequence, Sendable {
    /// How often a reader polls a store that does not report changes (``StoreCapabilities/signalsChanges``).
    public static let interval = Duration.seconds(1)
    /// The shortest time between two reads, however many changes there are.
    static let shortestInterval = Duration.milliseconds(100)

    let service: LockService
    let name: LockName

    /// Begins with the current leader.
    public func makeAsyncIterator() -> Iterator { Iterator(service: service, name: name) }

    /// The position of one reader.
    public struct Iterator: AsyncIteratorProtocol {
        private let follower: StatusFollower
        private let name: LockName
        private var last: Leader??
        private var hasRead = false

        private var service: LockService { follower.service }

        init(service: LockService, name: LockName) {
            follower = StatusFollower(
                service,
                polls: .fixed(Leaders.interval),
                throttle: .fixed(Leaders.shortestInterval)
            )
            self.name = name
        }

        /// Waits for a leader other than the last one.
        public mutating func next() async -> Leader?? {
            while true {
                do {
                    let isFirst = !hasRead
                    hasRead = true
                    let status = try await service.untilShutdown { [follower, name] in
                        if !isFirst { try await follower.waitForChange() }
                        return try await follower.status(of: .claims(name))
                    }
                    let leader = service.forUsers(status).holders.first.map(Leader.init)
                    guard last != .some(leader) else { continue }
                    last = .some(leader)
                    return .some(leader)
                } catch LockError.closed {
                    return nil
                } catch let error as LockError where !error.isTemporary {
                    service.configuration.logger.warning(
                        "The leaders of an election cannot be observed",
                        metadata: [LockMetadata.name: "\(name)", "error": "\(error)"]
                    )
                    return nil
                } catch {
                    // Until the store answers again, the last leader stands.
                    if Task.isCancelled || Task.isShuttingDownGracefully { return nil }
                }
            }
        }
    }
}
