import Foundation
import Glibc
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake

extension EnsembleTests {
    /// Commands that start while the servers have no leader, and refuse every client.
    @Suite struct ElectionCommandTests {
        /// Runs `dlock run` to its end.
        ///
        /// - Returns: The exit code, `nil` if a signal ended the command; what it wrote; and how long it took.
        private static func run(
            _ options: [String],
            _ name: String,
            at url: String
        ) async throws -> (exitCode: Int32?, text: String, time: Duration) {
            let folder = try TemporaryFolder()
            let output = try Descriptors.appending(to: folder.file("output"))
            defer { close(output) }
            let start = ContinuousClock.now
            let words = [PackageRoot.program("dlock"), "run", "--store", url] + options + [name, "--", "true"]
            let child = try ChildProgram(words, output: output, errors: output)
            try await waitUntil("the end of dlock") { !child.isRunning }
            let status = child.exitStatus ?? 0
            return (status & 0x7f == 0 ? status >> 8 : nil, folder.text("output"), ContinuousClock.now - start)
        }

        @Test func `A command that waits is served after the election, and --no-wait is answered at once`() async throws
        {
            try await EnsembleScene.with { scene in
                let url = "zookeeper://\(scene.ensemble.addresses)\(scene.folder)"
                try await scene.ensemble.leader().kill()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for number in 0..<20 {
                        group.addTask {
                            let waiting = try await Self.run(["--wait", "60s"], "job-\(number)", at: url)
                            #expect(waiting.exitCode == 0, "\(waiting)")
                        }
                    }
                    for number in 0..<5 {
                        group.addTask {
                            let direct = try await Self.run(["--no-wait"], "other-\(number)", at: url)
                            #expect([0, 69].contains(direct.exitCode), "\(direct)")
                            #expect(direct.time < .seconds(30), "\(direct)")
                        }
                    }
                    try await group.waitForAll()
                }
            }
        }
    }
}
