import CDLockChild
import SystemCLibrary
import TestSupport
import Testing

/// On macOS, a child that continues does not wake its parent, so the parent polls while the child is stopped.
@Suite(.timeLimit(.minutes(10))) struct ChildWaitTests {
    private func startSleep() throws -> pid_t {
        let arguments = [strdup("/bin/sleep"), strdup("600"), nil]
        defer { for argument in arguments { free(argument) } }
        var pid: pid_t = 0
        try #require(posix_spawn(&pid, "/bin/sleep", nil, nil, arguments, [nil]) == 0)
        return pid
    }

    /// Polls for the child's next change, and sends the signal meanwhile.
    private func change(of pid: pid_t, after signal: Int32) async throws -> dlock_change {
        async let reported = blocking {
            var change = dlock_change_exited
            var value: Int32 = 0
            try #require(dlock_child_wait(pid, true, &change, &value) == 0)
            return change
        }
        // Lets the first check find no change. The result is the same if the signal comes earlier.
        try await Task.sleep(for: .milliseconds(100))
        kill(pid, signal)
        return try await reported
    }

    @Test func `Polling reports each change of a child once`() async throws {
        let pid = try startSleep()
        defer {
            kill(pid, SIGKILL)
            waitpid(pid, nil, 0)
        }
        #expect(try await change(of: pid, after: SIGSTOP) == dlock_change_stopped)
        #expect(try await change(of: pid, after: SIGCONT) == dlock_change_continued)
        #expect(try await change(of: pid, after: SIGSTOP) == dlock_change_stopped)
        #expect(try await change(of: pid, after: SIGKILL) == dlock_change_signalled)
    }
}
