import CDLockChild
import SystemCLibrary
import Testing

/// While `dlock serve` reads no requests, it still has to notice the end of its input.
@Suite(.timeLimit(.minutes(10))) struct OwnerPauseTests {
    /// In a child process, since it replaces standard input.
    @Test func `A pause ends with the input, and not with an unread request`() async {
        await #expect(processExitsWith: .success) {
            var ends: [Int32] = [-1, -1]
            try #require(pipe(&ends) == 0)
            try #require(dup2(ends[0], STDIN_FILENO) == STDIN_FILENO)
            try #require(write(ends[1], "?", 1) == 1)
            let owner = dlock_owner(pid: getppid(), descriptor: -1, is_parent: true)
            #expect(dlock_owner_pause(owner))
            close(ends[1])
            #expect(!dlock_owner_pause(owner))
        }
    }
}
