import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Requests that are written by the threads that make them.
@Suite struct DirectWritingTests {
    @Test func `A request that the system does not take at once arrives whole, and later ones after it`() async throws {
        try await RedisScene.with { scene in
            let client = try scene.store.client
            let size = 20_000_000
            let command = RedisCommand("SET", "large", String(repeating: "7", count: size))
            // Only now: a debug build takes seconds to make the command.
            let deadline = scene.store.clock.now.advanced(by: waitTimeout)
            let isMade = Latch<Void>()
            scene.proxy.stall(.requests)
            let first = Task {
                isMade.open(())
                return try await client.reply(to: command, until: deadline)
            }
            try await isMade.value()
            try await Task.sleep(for: .milliseconds(100))
            let later = (0..<20).map { _ in
                Task { try await client.reply(to: RedisCommand("STRLEN", "large"), until: deadline) }
            }
            try await Task.sleep(for: .milliseconds(50))
            scene.proxy.flow()
            #expect(try await first.value.text == "OK")
            for task in later { #expect(try await task.value.number == Int64(size)) }
        }
    }

    @Test func `Many threads get the replies to their own requests`() async throws {
        try await RedisScene.with { scene in
            let client = try scene.store.client
            try await withThrowingTaskGroup(of: Void.self) { group in
                for task in 0..<8 {
                    group.addTask {
                        for number in 0..<300 {
                            let text = "\(task) \(number)"
                            let deadline = scene.store.clock.now.advanced(by: waitTimeout)
                            let reply = try await client.reply(to: RedisCommand("ECHO", text), until: deadline)
                            #expect(reply.text == text)
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
    }
}
