import SystemCLibrary
import TestSupport
import Testing

@testable import DLockCommands
@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct ChildOrderTests {
    private let scratch = TemporaryFolder()
    private let orders: AsyncStream<ChildOrder>
    private let holder: AsyncStream<ChildOrder>.Continuation

    init() {
        (orders, holder) = AsyncStream.makeStream(of: ChildOrder.self)
    }

    private func run(_ script: String) async throws -> ChildExit {
        try await supervise(["sh", "-c", ByteString(script)], orders: orders)
    }

    /// A script that notes the process number of a background process, and its own readiness.
    private func script(before: String = "", background: String, after: String) -> String {
        "\(before) \(background) & echo $! > \(scratch.file("background")); touch \(scratch.file("ready")); \(after)"
    }

    @Test func `An order to terminate ends the whole group`() async throws {
        async let exit = run(script(background: "sleep 900", after: "wait"))
        #expect(await eventually { scratch.contains("ready") })
        holder.yield(.terminate)
        #expect(try await exit == .signalled(SIGTERM))
        #expect(isGone(try #require(scratch.number("background"))))
    }

    @Test func `An order to terminate ends a stopped child`() async throws {
        async let exit = run("trap 'exit 9' TERM; echo $$ > \(scratch.file("pid")); kill -STOP $$; sleep 900")
        #expect(await eventually { scratch.state("pid") == "T" })
        holder.yield(.terminate)
        #expect(try await exit == .exited(9))
    }

    /// No order to kill follows if the lease is renewed after all.
    @Test(arguments: [true, false])
    func `Processes that ignore the order to end outlive the child, and are killed later`(byOrder: Bool) async throws {
        let stubborn = "(trap '' TERM; touch \(scratch.file("stubborn")); exec sleep 300)"
        let script = script(before: "echo $$ > \(scratch.file("child"));", background: stubborn, after: "wait")
        let supervisor = ChildSupervisor(
            command: ["sh", "-c", ByteString(script)],
            environment: .inherited,
            signals: SignalSource(),
            terminal: nil,
            ending: CommandEnding(killAfter: .zero, grace: byOrder ? .seconds(300) : .milliseconds(100))
        )
        async let exit = supervisor.run(orders: orders) { true }
        #expect(await eventually { scratch.contains("ready") && scratch.contains("stubborn") })
        let background = try #require(scratch.number("background"))
        holder.yield(.terminate)
        if byOrder {
            #expect(await eventually { scratch.state("child") == "" })
            try await Task.sleep(for: .milliseconds(100))
            #expect(!isGone(background))
            holder.yield(.kill)
        }
        #expect(try await exit == .signalled(SIGTERM))
        #expect(isGone(background))
    }

    @Test func `A child that ignores the order to end is killed`() async throws {
        async let exit = run(script(before: "trap '' TERM;", background: "sleep 900", after: "wait"))
        #expect(await eventually { scratch.contains("ready") })
        holder.yield(.terminate)
        holder.yield(.kill)
        #expect(try await exit == .signalled(SIGKILL))
        #expect(isGone(try #require(scratch.number("background"))))
    }

    @Test func `A notice waits until the command handles it`() async throws {
        let waiting = "touch \(scratch.file("ready")); until [ -e \(scratch.file("sent")) ]; do sleep 0.02; done"
        async let exit = run("\(waiting); sleep 0.1; trap 'exit 7' USR1; while :; do sleep 0.01; done")
        #expect(await eventually { scratch.contains("ready") })
        holder.yield(.notify(SIGUSR1))
        scratch.create("sent")
        #expect(try await exit == .exited(7))
    }

    @Test func `Without an order background processes go on`() async throws {
        let exit = try await run(script(background: "sleep 900", after: "exit 0"))
        #expect(exit == .exited(0))
        let pid = try #require(scratch.number("background"))
        #expect(!isGone(pid))
        sendSignal(SIGKILL, to: pid)
    }

    @Test func `Cancelling the task kills the group, and waits for its end`() async throws {
        let script = script(before: "trap '' TERM;", background: "sleep 900", after: "wait")
        let task = Task { try await run(script) }
        #expect(await eventually { scratch.contains("ready") })
        task.cancel()
        #expect(try await task.value == .signalled(SIGKILL))
        #expect(isGone(try #require(scratch.number("background"))))
    }
}
