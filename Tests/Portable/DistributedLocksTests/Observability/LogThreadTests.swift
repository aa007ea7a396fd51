import Dispatch
import DistributedLocksTesting
import Logging
import ServiceContextModule
import SystemCLibrary
import Testing

@testable import DistributedLocks

/// `LogThread` calls log handlers on its own thread, so that a blocked handler stops no timer or event loop. Messages
/// must keep their order and their sender's task-local values, and be written before a service has closed.
/// `escaping(on:)` makes a logger that logs through the thread.
@Suite(.timeLimit(.minutes(10))) struct LogThreadTests {
    private struct Handler: LogHandler {
        let receive: @Sendable (LogEvent) -> Void
        var logLevel = Logger.Level.debug
        var metadata = Logger.Metadata()
        var metadataProvider: Logger.MetadataProvider?

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { receive(event) }
    }

    private enum TraceKey: ServiceContextKey {
        typealias Value = String
    }

    @TaskLocal private static var request = "none"

    private let thread = LogThread(capacity: 8)
    private let events = Recorder<LogEvent>()

    private func logger(provider: Logger.MetadataProvider? = nil, _ receive: @escaping @Sendable (LogEvent) -> Void)
        -> Logger
    {
        Logger(label: "test") { _ in Handler(receive: receive, metadataProvider: provider) }
    }

    @Test func `Behind a blocked handler messages wait in order, up to a limit, and the rest is counted`() async throws
    {
        let isBlocked = Latch<Void>()
        let unblock = DispatchSemaphore(value: 0)
        let blocking = logger { _ in
            isBlocked.open(())
            _ = unblock.wait(timeout: .now() + 60)
        }
        blocking.escaping(on: thread).warning("first")
        try await isBlocked.value()

        let log = logger { events.add($0) }.escaping(on: thread)
        for number in 0..<100 { log.debug("\(number)") }
        for number in 0..<3 { log.warning("warning \(number)") }
        // `flush` gives up after a second, since the handler is still blocked.
        thread.flush()
        #expect(events.count == 0)
        unblock.signal()
        try await thread.drained?.value()
        log.debug("later")
        try await thread.drained?.value()

        // Debug messages may fill only 6 of the 8 places. The report of drops takes the seventh, and a warning the
        // last. The report counts all drops until it is written: 94 debug messages and 2 warnings.
        let report = "Log messages were dropped, since a log handler was too slow"
        #expect(events.all.map(\.message.description) == ["0", "1", "2", "3", "4", "5", report, "warning 0", "later"])
        #expect(events.all.compactMap { $0.metadata?["lock.count"] } == ["96"])
    }

    @Test func `A message keeps the provided metadata and the service context of its task`() async throws {
        let traces = Recorder<String?>()
        let provider = Logger.MetadataProvider { ["request": "\(Self.request)", "key": "provided"] }
        let log = logger(provider: provider) { event in
            events.add(event)
            traces.add(ServiceContext.current?[TraceKey.self])
        }
        var context = ServiceContext.topLevel
        context[TraceKey.self] = "trace"
        Self.$request.withValue("42") {
            ServiceContext.$current.withValue(context) {
                log.escaping(on: thread).warning("text", metadata: ["key": "explicit"])
            }
        }
        try await thread.drained?.value()
        #expect(events.all.map(\.metadata) == [["request": "42", "key": "explicit"]])
        #expect(traces.all == ["trace"])
    }

    @Test func `The handlers of a multiplexer keep their own provided metadata, with the values of the task`()
        async throws
    {
        let lines = Recorder<Logger.Metadata>()
        let provider = Logger.MetadataProvider { ["request": "\(Self.request)"] }
        let shipped = Handler(receive: { lines.add($0.metadata ?? [:]) })
        let audit = Handler(receive: { _ in lines.add(provider.get()) }, metadataProvider: provider)
        let log = Logger(label: "test") { _ in MultiplexLogHandler([shipped, audit]) }
        Self.$request.withValue("42") { log.escaping(on: thread).warning("text") }
        try await thread.drained?.value()
        #expect(lines.all == [[:], ["request": "42"]])
    }

    @Test func `Closing waits for the log line of a loss that has only just cancelled its body`() async throws {
        var configuration = LockConfiguration()
        configuration.cleanupTimeout = .seconds(60)
        configuration.logger = logger { events.add($0) }
        let service = LockService(MemoryStore(), configuration: configuration)
        let isLost = Latch<Void>()
        let lease = try await service.lock("a", options: LockOptions(holdAtMost: .seconds(1))).acquire()
        lease.onLoss { _ in
            isLost.open(())
            // Delays the log line about the loss, as if this thread were preempted.
            usleep(200_000)
        }
        try await isLost.value()
        await service.close()
        #expect(events.all.map(\.message).contains("The lease is lost"))
        withExtendedLifetime(lease) {}
    }

    @Test func `Closing a service waits for its messages`() async throws {
        var configuration = LockConfiguration()
        configuration.cleanupTimeout = .seconds(60)
        configuration.logger = logger { event in
            usleep(100_000)
            events.add(event)
        }
        let service = LockService(MemoryStore(), configuration: configuration)
        try await service.lock("a").acquire().release()
        await service.close()
        #expect(events.all.map(\.message) == ["The lease was released"])
    }
}
