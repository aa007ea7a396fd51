import Dispatch
import DistributedLocks
import LockStores
import Logging
import NIOCore
import NIOPosix
import Synchronization
import SystemCLibrary

/// A holder whose body computes without suspending, while libdispatch has a backlog and the log handler blocks.
///
/// ```
/// wait NAME               queued, granted
/// hold NAME [AT-MOST]     working TOKEN, then finished or cancelled REASON; AT-MOST is milliseconds
/// freeze NAME [AT-MOST]   the same, and the body first blocks the event loop
/// finish                  ends the body and the starvation
/// ```
///
/// It writes `log blocked` when a message reaches the blocked handler.
final class StarvedProbe: Sendable {
    private let starvation = Starvation()
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let locks: LockService

    init(url: String, ttl: Duration) throws {
        var configuration = LockConfiguration()
        configuration.ttl = ttl
        configuration.logger = Logger(label: "probe") { [starvation] _ in BlockingLogHandler(starvation: starvation) }
        locks = try LockService(url: url, configuration: configuration, registry: StoreRegistry(eventLoopGroup: group))
    }

    /// Called on the main thread, since no task runs during the starvation.
    func obey(_ words: [String]) {
        let limit = words.dropFirst(2).first.flatMap { Int($0) }.map { Duration.milliseconds($0) }
        switch words.first {
        case "wait": start { try await self.wait(for: words[1]) }
        case "hold": start { try await self.hold(words[1], atMost: limit, blocksEventLoop: false) }
        case "freeze": start { try await self.hold(words[1], atMost: limit, blocksEventLoop: true) }
        case "finish": starvation.end()
        default: Output.say("what?")
        }
    }

    private func start(_ work: @escaping @Sendable () async throws -> Void) {
        Task {
            do {
                try await work()
            } catch {
                Output.say("failed \(error)")
            }
        }
    }

    private func wait(for name: String) async throws {
        let lease = try await locks.lock(name).acquire(timeout: nil) { _ in Output.say("queued") }
        Output.say("granted")
        await lease.release()
    }

    private func hold(_ name: String, atMost limit: Duration?, blocksEventLoop: Bool) async throws {
        try await locks.lock(name, options: LockOptions(holdAtMost: limit)).withLock { [starvation, group] lease in
            starvation.begin()
            if blocksEventLoop { group.next().execute { starvation.block() } }
            Output.say("working \(lease.fencingToken.rawValue)")
            // The thread stays runnable, as in a computation, but leaves the CPU to other tests. The loop does not read
            // the lease's state, which would do the work of a missing timer.
            while starvation.isActive, !Task.isCancelled { sched_yield() }
            if Task.isCancelled, let reason = lease.state.lossReason { Output.say("cancelled \(reason)") }
        }
        Output.say("finished")
    }
}

private final class Starvation: Sendable {
    private let active = Atomic(false)

    var isActive: Bool { active.load(ordering: .relaxed) }

    /// Fills the global queues of libdispatch, on which tasks run too.
    func begin() {
        active.store(true, ordering: .relaxed)
        for quality in [DispatchQoS.QoSClass.userInitiated, .default] {
            for _ in 0..<2_000 { DispatchQueue.global(qos: quality).async { self.block() } }
        }
    }

    func end() {
        active.store(false, ordering: .relaxed)
    }

    func block() {
        while isActive { usleep(100_000) }
    }
}

private struct BlockingLogHandler: LogHandler {
    let starvation: Starvation
    var logLevel = Logger.Level.debug
    var metadata = Logger.Metadata()

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        guard starvation.isActive else { return }
        Output.say("log blocked")
        starvation.block()
    }
}
