package import DistributedLocks
package import Logging

/// What a client runs on: the clock, the event loop and the network of this machine, or those of a simulation.
///
/// All connections of a store share one.
package struct ClientPlatform: Sendable {
    /// The clock of deadlines. It has to run as real time does, since the server's leases end by its own.
    package let clock: LeaseClock
    /// The source of identifiers and jitter.
    package let random: RandomSource
    package let logger: Logger
    /// The event loop of the connections, and of everything that is done for them.
    package let executor: EventLoopExecutor
    /// Finds the addresses of servers, and opens connections to them.
    package private(set) var dialer: any Dialer
    /// The resolver of all dialers of the store.
    package let lookups: NameLookups
    /// All tasks of the store, which closing waits for.
    package let tasks: BackgroundTasks

    /// Puts the parts together.
    package init(
        clock: LeaseClock,
        random: RandomSource,
        logger: Logger,
        executor: EventLoopExecutor,
        dialer: any Dialer,
        lookups: NameLookups? = nil
    ) {
        self.clock = clock
        self.random = random
        self.logger = logger.forLibrary(clock: clock)
        self.executor = executor
        self.dialer = dialer
        self.lookups = lookups ?? NameLookups(clock: clock)
        tasks = BackgroundTasks(executor: executor)
    }

    /// The same platform with another dialer, if there is one.
    package func dialing(by other: (any Dialer)?) -> ClientPlatform {
        var platform = self
        platform.dialer = other ?? dialer
        return platform
    }
}
