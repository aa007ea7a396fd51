package import DistributedLocks
package import Logging

extension ClientPlatform {
    /// The next event loop of this process, and the network of this machine.
    ///
    /// - Throws: `LockError.invalid` for a configuration that cannot work.
    package init(
        for configuration: some ServerConfiguration,
        _ clock: LeaseClock,
        _ random: RandomSource,
        _ logger: Logger
    ) throws(LockError) {
        try configuration.validate()
        let eventLoop = EventLoops.next()
        let dialer = try ChannelDialer(configuration, eventLoop: eventLoop)
        self.init(clock: clock, random: random, logger: logger, executor: EventLoopExecutor(eventLoop), dialer: dialer)
    }
}
