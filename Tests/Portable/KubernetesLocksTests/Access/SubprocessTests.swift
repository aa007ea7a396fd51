import DistributedLocks
import DistributedLocksTesting
import Foundation
import TestSupport
import Testing

@testable import KubernetesLocks

/// A credential plugin is a program that a kubeconfig names to get a token. On a timeout all its processes must be
/// killed, not only the first one.
@Suite struct SubprocessTests {
    @Test func `A credential plugin that times out leaves no descendant`() async throws {
        let folder = TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        // All processes of the plugin keep this pipe open, so its end shows that they have exited.
        try #require(mkfifo(folder.file("pipe"), 0o600) == 0)
        let pipe = open(folder.file("pipe"), O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        defer { close(pipe) }
        let script = "exec 2>\(folder.file("pipe")); /bin/sleep 900 & (/bin/sleep 900 & echo >&2; wait) & wait"
        let plugin = Subprocess(title: "it", words: ["/bin/sh", "-c", script], variables: [:], advice: "")
        let clock = ManualClock()
        let run = Task { try await blocking { try plugin.run(on: clock.leaseClock) } }
        var byte: UInt8 = 0
        try await waitUntil("the grandchild") { read(pipe, &byte, 1) == 1 }
        clock.jump(by: plugin.timeout)
        await #expect(throws: LockError.invalid("it has not ended within 30 s")) { try await run.value }
        try await waitUntil("the end of all processes") { read(pipe, &byte, 1) == 0 }
    }
}
