import DistributedLocks
import Synchronization
import SystemCLibrary
import Testing

@testable import DLockCommands

/// `dlock serve` reports events about locks to its client process through a pipe. A client that does not read must not
/// block it: events wait in a backlog, in which a newer renewal of a request replaces the older one.
struct EventOutputTests {
    private func renewal(_ id: Int64, _ seconds: Int) -> ServeEvent {
        .renewed(id: id, ServeEvent.Deadline(seconds: Double(seconds), reason: .expired))
    }

    @Test func `In the backlog, a renewal replaces only a renewal of the same request`() {
        var backlog = EventBacklog()
        for event in [renewal(1, 1), renewal(2, 1), renewal(1, 20), .ended(id: 1, nil), renewal(1, 3)] {
            backlog.append(event)
        }
        let kept = [renewal(1, 20), renewal(2, 1), .ended(id: 1, nil), renewal(1, 3)]
        let (count, bytes) = (backlog.byteCount, backlog.takeBytes())
        #expect(bytes == Array(kept.map(\.line).joined().utf8))
        #expect(count == bytes.count)
    }

    @Test func `In the backlog, statuses leave one at a time, and renewals pass them`() {
        func status(_ id: Int64) -> ServeEvent {
            .answered(id: id, JSONValue.Member(name: "status", value: .encoded("{}")))
        }
        var backlog = EventBacklog()
        var writes: [String] = []
        for events in [[status(2), status(3), renewal(1, 1)], [renewal(1, 2)], []] {
            for event in events { backlog.append(event) }
            writes.append(String(decoding: backlog.takeBytes(), as: UTF8.self))
        }
        #expect(writes == [renewal(1, 1).line + status(2).line, renewal(1, 2).line + status(3).line, ""])
        #expect(backlog.byteCount == 0)
    }

    @Test func `A full pipe blocks no sender, and the latest events arrive in order`() async throws {
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        defer { for end in ends { close(end) } }
        let output = EventOutput(to: ends[1])
        for first in stride(from: 1, through: 20_000, by: 200) {
            output.send((first..<first + 200).map { renewal(1, $0) })
        }
        let last = ServeEvent.ended(id: 1, nil)
        output.send(last)

        let received = Mutex("")
        await BlockingThread.perform { [input = ends[0]] in
            var buffer = [UInt8](repeating: 0, count: 65_536)
            var text = ""
            while !text.hasSuffix(last.line) {
                let count = read(input, &buffer, buffer.count)
                guard count > 0 else { return }
                text += String(decoding: buffer[..<count], as: UTF8.self)
            }
            received.withLock { $0 = text }
        }
        await output.flush(on: .continuous)
        let text = received.withLock { $0 }
        #expect(text.hasPrefix((1...100).map { renewal(1, $0).line }.joined()))
        #expect(text.hasSuffix(renewal(1, 20_000).line + last.line))
        #expect(!text.contains(renewal(1, 19_999).line))
    }
}
