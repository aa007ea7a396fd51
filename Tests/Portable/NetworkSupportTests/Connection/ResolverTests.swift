import Dispatch
import NIOCore
import NIOPosix
import SystemCLibrary
import Testing

@testable import NetworkSupport

@Suite struct ResolverTests {
    private func addresses(of host: String) async throws -> [String?] {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.any()
        let resolver = SystemResolver()
        return try await resolver.resolve(HostAddress(host: host, port: 7), on: eventLoop).get().map(\.ipAddress)
    }

    @Test func `An address is its own, and a name has all of its addresses`() async throws {
        #expect(try await addresses(of: "10.1.2.3") == ["10.1.2.3"])
        #expect(try await addresses(of: "::1") == ["::1"])
        #expect(try await addresses(of: "localhost").contains("127.0.0.1"))
    }

    @Test func `Whatever a resolver says passes, also that a name does not exist`() {
        for code in [EAI_NONAME, EAI_AGAIN, EAI_FAIL, EAI_MEMORY] {
            #expect(SystemResolver.failure(code).kind == .passing)
        }
        #expect(SystemResolver.failure(EAI_NONAME).reason.contains("unknown host"))
    }

    @Test func `A look-up can be joined until the event loop has delivered its answer`() async throws {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.any()
        let hasAnswered = DispatchSemaphore(value: 0)
        let resolver = SystemResolver { _ in
            hasAnswered.signal()
            return []
        }
        let host = HostAddress(host: "db.test", port: 7)
        let (first, second) = try await eventLoop.submit {
            let first = resolver.resolve(host, on: eventLoop)
            // The loop is busy while the thread ends.
            hasAnswered.wait()
            usleep(50_000)
            return (first, resolver.resolve(host, on: eventLoop))
        }.get()
        #expect(first === second)
        _ = try await first.get()
        let third = try await eventLoop.submit { resolver.resolve(host, on: eventLoop) }.get()
        #expect(third !== first)
    }

    @Test(.timeLimit(.minutes(10))) func `Look-ups that hang delay no other`() async throws {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.any()
        let gate = DispatchSemaphore(value: 0)
        let resolver = SystemResolver { host in
            // It outlasts the time limit of the test.
            if host.host != "quick.test" { _ = gate.wait(timeout: .now() + .seconds(660)) }
            return []
        }
        let hosts = (0..<System.coreCount).map { HostAddress(host: "slow\($0).test", port: 7) }
        let hanging = hosts.map { resolver.resolve($0, on: eventLoop) }
        defer { for _ in hanging { gate.signal() } }
        #expect(resolver.resolve(hosts[0], on: eventLoop) === hanging[0])
        let quick = resolver.resolve(HostAddress(host: "quick.test", port: 7), on: eventLoop)
        #expect(try await quick.get().isEmpty)
    }
}
