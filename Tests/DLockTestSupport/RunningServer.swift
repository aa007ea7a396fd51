import Foundation
import LinuxTestSupport

/// A real server on a loopback port, which never outlives the tests.
final class RunningServer: Sendable {
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    let port: Int
    let process: RunningProcess
    /// For its files.
    let scratch: Scratch

    /// Leaves a guard behind, and becomes the server. When the input ends, since this process has died, however it
    /// died, or when there is a line, the guard kills the server.
    private static let launcher = #"exec 3<&0; (read line <&3; kill -9 $$) & exec "$@" 3<&- </dev/null 2>&1"#

    /// Starts a server, and waits for its message that it has begun to serve.
    init(_ command: [String], port: Int, scratch: Scratch, readyWith message: String) async throws {
        (self.port, self.scratch) = (port, scratch)
        process = try RunningProcess(["/bin/sh", "-c", Self.launcher, "sh"] + command)
        do {
            try await process.waitForOutput(message)
        } catch {
            try await kill()
            throw error
        }
    }

    /// Runs the body, and kills the server however the body ends.
    func run(_ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch {
            try await kill()
            throw error
        }
        try await kill()
    }

    func kill() async throws {
        process.send()
        _ = try await process.finished()
    }
}

/// A loopback port that this process has reserved, and at which no server listens.
func freePort() throws -> Int { try Descriptors.freePort() }
