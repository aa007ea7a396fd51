import DistributedLocks
import DistributedLocksTesting
import Foundation
import TestSupport
import Testing

@testable import KubernetesLocks

/// A credential plugin is a program that a kubeconfig names to get a token.
@Suite struct SubprocessTests {
    @Test func `A credential plugin that times out is killed`() async throws {
        let folder = TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        // The plugin keeps this pipe open, so its end shows that the plugin has exited.
        try #require(mkfifo(folder.file("pipe"), 0o600) == 0)
        let pipe = open(folder.file("pipe"), O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        defer { close(pipe) }
        let script = "exec 2>\(folder.file("pipe")); trap '' TERM; echo >&2; exec /bin/sleep 900"
        let plugin = Subprocess(title: "it", words: ["/bin/sh", "-c", script], variables: [:], advice: "")
        let clock = ManualClock()
        let run = Task { try await blocking { try plugin.run(on: clock.leaseClock) } }
        var byte: UInt8 = 0
        try await waitUntil("the plugin") { read(pipe, &byte, 1) == 1 }
        clock.jump(by: plugin.timeout)
        await #expect(throws: LockError.invalid("it has not ended within 30 s")) { try await run.value }
        try await waitUntil("the end of the plugin") { read(pipe, &byte, 1) == 0 }
    }
}
