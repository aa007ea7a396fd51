import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

@Suite struct MessageTextTests {
    private static let hostile = "a\n\u{1B}[31m\u{202E}b"
    private static let escaped = #"a\u{a}\u{1b}[31m\u{202e}b"#

    @Test func `Every error is one line without control characters`() throws {
        let (text, name) = (Self.hostile, try LockName(Self.hostile))
        let holders = Contention(holders: [Holder(host: text, label: text)])
        let errors: [LockError] = [
            .busy(name, holders), .busy(try LockName("x"), holders), .timedOut(name, after: .zero, holders),
            .lost(name, .expired), .released(name), .unreachable(store: "s", reason: text),
            .unsupported(store: "s", feature: text), .denied(store: "s", reason: text),
            .storeFailed(store: "s", reason: text), .invalid(text), .closed(store: text),
        ]
        let texts = errors.map(\.description) + ["\(OnceMarkError(name: name, slot: .named(text), reason: errors[3]))"]
        for text in texts {
            #expect(text.contains(Self.escaped) && !text.unicodeScalars.contains(where: isControl), "\(text)")
        }
    }

    @Test func `A long reason loses its middle, and keeps its remedy and its cause`() {
        let error = LockError.storeFailed(store: "s", reason: String(repeating: "y", count: 99_999) + "; do this")
            .caused(by: .system(errno: 28))
        #expect(error.description.utf8.count <= 2_048 && error.description.hasSuffix("yyy; do this [errno 28]"))
    }

    @Test(arguments: 100..<104)
    func `A text is cut between characters, and only once`(_ limit: Int) {
        let text = printable(String(repeating: "🎉", count: 100), limit: limit)
        #expect(text.utf8.count <= limit && text.hasPrefix("🎉") && text.hasSuffix("🎉") && !text.contains("\u{FFFD}"))
        #expect(printable(text, limit: limit) == text)
    }

    @Test func `The log of a service has names escaped`() async throws {
        let scene = ServiceScene()
        let lease = try await scene.lock(Self.hostile).acquire()
        await lease.release()
        let names = scene.logs.entries.compactMap { $0.metadata["lock.name"]?.description }
        #expect(!names.isEmpty && names.allSatisfy { $0 == Self.escaped }, "\(names)")
    }

    @Test func `A logger keeps its level and its own metadata`() {
        let logs = InMemoryLogHandler()
        var logger = Logger(label: "test") { _ in logs }
        (logger.logLevel, logger[metadataKey: "request"]) = (.warning, "7")
        logger.escaping.info("hidden")
        logger.escaping.warning("\(Self.hostile)")
        #expect(logs.entries.map(\.message.description) == [Self.escaped])
        #expect(logs.entries.first?.metadata["request"] == "7")
    }

    @Test(arguments: ["[errno 28]", "[code OOM]"])
    func `A path is never taken for a cause`(_ name: String) async throws {
        let service = LockService(try FileStore(directory: "/nowhere \(name)/locks"))
        let error = await #expect(throws: LockError.self) { try await service.lock("x").tryAcquire() }
        await service.close()
        #expect(error?.description.contains("cannot be created") == true && error?.cause == nil)
        #expect(LockError.denied(store: "s", reason: PathCheck.Weakness.writable("/\(name)").reason).cause == nil)
    }
}
