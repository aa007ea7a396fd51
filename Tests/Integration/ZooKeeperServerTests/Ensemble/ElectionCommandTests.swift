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
        /// - Returns: The exit code, `nil` if a signal ended the command; and what it wrote.
        private static func run(
            _ options: [String],
            _ name: String,
            at url: String
        ) async throws -> (exitCode: Int32?, text: String) {
            let folder = TemporaryFolder()
            let output = try Descriptors.appending(to: folder.file("output"))
            defer { close(output) }
            let words = [PackageRoot.program("dlock"), "run", "--store", url] + options + [name, "--", "true"]
            let child = try ChildProgram(words, output: output, errors: output)
            try await waitUntil("the end of dlock") { !child.isRunning }
            let status = child.exitStatus ?? 0
            return (status & 0x7f == 0 ? status >> 8 : nil, folder.text("output"))
        }

        @Test func `A command that waits is served after the election, and --no-wait is answered at once`() async throws
        {
            try await EnsembleScene.with { scene in
                let url = "zookeeper://\(scene.ensemble.addresses)\(scene.folder)?connect-wait=1h"
                let follower = try await scene.ensemble.stallElection()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for number in 0..<20 {
                        group.addTask {
                            let options = ["--wait", "\(waitTimeout.components.seconds)s"]
                            let waiting = try await Self.run(options, "job-\(number)", at: url)
                            #expect(waiting.exitCode == 0, "\(waiting)")
                        }
                    }
                    let direct = try await Self.run(["--no-wait"], "other", at: url)
                    #expect(direct.exitCode == 69, "\(direct)")
                    try await follower.start()
                    try await group.waitForAll()
                }
            }
        }
    }
}
