package import DistributedLocks
package import Logging
package import NIOCore
import NIOPosix

extension ClientPlatform {
    /// The next event loop of a group, by default of the shared one, and the network of this machine.
    ///
    /// - Throws: `LockError.invalid` for a configuration that cannot work.
    package init(
        for configuration: some ServerConfiguration,
        _ clock: LeaseClock,
        _ random: RandomSource,
        _ logger: Logger,
        group: (any EventLoopGroup)? = nil,
        resolver: any Resolver = SystemResolver()
    ) throws(LockError) {
        try configuration.validate()
        let eventLoop = group?.next() ?? EventLoops.next()
        guard ClientBootstrap(validatingGroup: eventLoop) != nil else {
            throw .invalid("a store needs the event loops of NIOPosix: pass a MultiThreadedEventLoopGroup, or no group")
        }
        let lookups = NameLookups(for: configuration, by: resolver, clock: clock)
        let dialer = try ChannelDialer(configuration, eventLoop: eventLoop, resolver: lookups)
        let executor = EventLoopExecutor(eventLoop, mayShutDown: group != nil)
        self.init(clock: clock, random: random, logger: logger, executor: executor, dialer: dialer, lookups: lookups)
    }
}
