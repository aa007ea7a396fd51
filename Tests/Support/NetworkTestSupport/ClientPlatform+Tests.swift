import DistributedLocks
import Logging
import NIOCore
import NetworkSupport

extension ClientPlatform {
    /// The real clock, another network, and no log.
    init(_ dialer: any Dialer, eventLoop: any EventLoop) {
        self.init(
            clock: .continuous,
            random: .system,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            executor: EventLoopExecutor(eventLoop),
            dialer: dialer
        )
    }
}
