import DistributedLocks
import Synchronization
import SystemCLibrary

/// Writes the events of `dlock serve`, one JSON line each, to the process for which it holds locks.
///
/// `send` never blocks, even if that process does not read: while the pipe is full, events collect in a backlog, which
/// a separate thread writes. The descriptor is not made non-blocking, since other processes may share it. If it has no
/// reader, events are dropped.
final class EventOutput: Sendable {
    /// Enough for the `held` of one lock.
    private static let usualLineBytes = 160

    private let descriptor: Int32
    /// The events that wait for the writer thread; `nil` while there is no such thread.
    private let backlog = Mutex<EventBacklog?>(nil)
    private let writers = BackgroundTasks()

    init(to descriptor: Int32) {
        self.descriptor = descriptor
    }

    /// Whether the backlog is over its limit. `send` still accepts events, but no further requests should be read.
    var isFull: Bool { backlog.withLock { $0?.byteCount ?? 0 } > ServeLimits.unreadBytes }

    func send(_ event: ServeEvent) {
        send([event])
    }

    func send(_ events: [ServeEvent]) {
        backlog.withLock { backlog in
            var unwritten = events[...]
            if backlog == nil {
                writeWhileThereIsRoom(&unwritten)
                if unwritten.isEmpty { return }
                backlog = EventBacklog()
                writers.start { await BlockingThread.perform(self.writeBacklog) }
            }
            for event in unwritten { backlog?.append(event) }
        }
    }

    /// Waits until all events are written, for at most a second.
    func flush(on clock: LeaseClock) async {
        await writers.idle.wait(until: clock.now.advanced(by: .seconds(1)), on: clock)
    }

    /// Writes events as long as that cannot block, and removes them from `events`.
    private func writeWhileThereIsRoom(_ events: inout ArraySlice<ServeEvent>) {
        while !events.isEmpty {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(min(events.count * Self.usualLineBytes, Int(PIPE_BUF) + Self.usualLineBytes))
            var count = 0
            var length = 0
            for event in events {
                event.write(to: &bytes)
                // A pipe that has any room takes `PIPE_BUF` bytes without blocking. A longer line goes to the backlog.
                guard bytes.count <= PIPE_BUF else { break }
                length = bytes.count
                count += 1
            }
            guard count > 0, hasRoom(withinMilliseconds: 0) else { return }
            write(bytes[..<length])
            events.removeFirst(count)
        }
    }

    private func writeBacklog() {
        while true {
            // Events stay in the backlog for as long as possible, so that newer renewals replace them.
            _ = hasRoom(withinMilliseconds: -1)
            guard let bytes = takeBacklog() else { return }
            write(bytes[...])
        }
    }

    /// Takes the next events. If there are none, leaves `backlog` as `nil`, and the writer thread has to end.
    private func takeBacklog() -> [UInt8]? {
        backlog.withLock { backlog in
            if let bytes = backlog?.takeBytes(), !bytes.isEmpty { return bytes }
            backlog = nil
            return nil
        }
    }

    private func hasRoom(withinMilliseconds timeout: Int32) -> Bool {
        var output = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        return poll(&output, 1, timeout) > 0
    }

    private func write(_ bytes: ArraySlice<UInt8>) {
        var bytes = bytes
        while !bytes.isEmpty {
            let written = bytes.withUnsafeBytes { SystemCLibrary.write(descriptor, $0.baseAddress, $0.count) }
            if written >= 0 {
                bytes = bytes.dropFirst(written)
                continue
            }
            guard errno == EINTR || errno == EAGAIN else { return }
            _ = hasRoom(withinMilliseconds: -1)
        }
    }
}
