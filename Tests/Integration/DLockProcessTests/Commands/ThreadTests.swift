import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct ThreadTests {
    @Test func `A run has few threads on a large machine, and its command keeps SwiftNIO's variables`() async throws {
        try await TestRedisServer.with { server in
            let variables = ["NIO_SINGLETON_GROUP_LOOP_COUNT": "64", "NIO_SINGLETON_BLOCKING_POOL_THREAD_COUNT": "64"]
            let script = "echo $NIO_SINGLETON_GROUP_LOOP_COUNT $NIO_SINGLETON_BLOCKING_POOL_THREAD_COUNT; read line"
            let dlock = CommandLineTool(store: "redis://localhost:\(server.port)")
            let holder = try dlock.start(["run", "x", "--", "sh", "-c", script], environment: variables)
            try await holder.waitForOutput("64 64\n")
            let threads = entryNames(inFolder: "/proc/\(holder.processID)/task")
            #expect((2...12).contains(threads.count))
            try await holder.release()
        }
    }
}
