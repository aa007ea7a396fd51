import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct WithoutDispatchTests {
    /// libdispatch has an epoll descriptor from its first timer on.
    @Test func `A waiter on a folder does not start libdispatch, which aborts without proc`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("x")
        let finished = try await tool.shell(
            """
            dlock run --wait 1h x -- true &
            until ls -l /proc/$!/fd | grep -q timerfd; do sleep 0.05; done
            ls -l /proc/$!/fd; kill $!; wait
            """
        )
        withExtendedLifetime(holder) {}
        #expect(finished.output.contains("timerfd") && !finished.output.contains("eventpoll"), "\(finished)")
    }
}
