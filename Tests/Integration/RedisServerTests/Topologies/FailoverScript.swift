import Glibc
import Testing

@testable import ServerSupport
@testable import TestSupport

/// One run of docs/operating/sentinel-failover.sh, in a process group of its own.
struct FailoverScript {
    /// The script sends each command through `timeout`. This one logs the command. After the command that matches
    /// `HOLD_AFTER`, it holds the script until the test removes the file `held`.
    private static let wrapper = """
        #!/bin/sh
        folder=${0%/*}
        if [ -n "$HOLD_AFTER" ] && tail -n 1 "$folder/commands" | grep -q "$HOLD_AFTER"; then
            echo "(held)" >>"$folder/commands"
            echo yes >"$folder/held"
            for _ in $(seq 6000); do [ -e "$folder/held" ] && sleep 0.05 || break; done
        fi
        echo "$*" >>"$folder/commands"
        PATH=${PATH#*:} exec timeout "$@"
        """

    let process: PeerProcess
    private let folder: TemporaryFolder

    /// Starts the script with the first sentinel, and with variables such as `REDISCLI_AUTH=secret`.
    init(_ group: TestSentinels, variables: [String] = [], holdingAfter command: String = "") throws {
        folder = TemporaryFolder()
        try folder.write("", to: "commands")
        try folder.write(Self.wrapper, to: "timeout")
        chmod(folder.file("timeout"), 0o700)
        let path = getenv("PATH").map { String(cString: $0) } ?? ""
        let environment = ["PATH=\(folder.path):\(path)", "HOLD_AFTER=\(command)"] + variables
        let script = "\(PackageRoot.path)/docs/operating/sentinel-failover.sh"
        let arguments = [TestSentinels.name, group.sentinels[0].host, "\(group.sentinels[0].port)"]
        process = try PeerProcess(["env", "--default-signal"] + environment + ["setsid", script] + arguments)
    }

    /// Runs the script until it has made a failover. On a busy machine it may find a replica late, and cancel.
    @discardableResult
    static func failOver(_ group: TestSentinels, variables: [String] = []) async throws -> FailoverScript {
        try await retry(group, variables: variables, holdingAfter: "") { try await $0.process.status() == 0 }
    }

    /// Runs the script until it has sent a command, and holds it there until ``resume()``.
    static func held(_ group: TestSentinels, after command: String) async throws -> FailoverScript {
        try await retry(group, variables: [], holdingAfter: command) { script in
            try await waitUntil(command, details: { script.errors }) { script.isHeld || script.process.failure != nil }
            return script.isHeld
        }
    }

    private static func retry(
        _ group: TestSentinels,
        variables: [String],
        holdingAfter command: String,
        until hasSucceeded: (FailoverScript) async throws -> Bool
    ) async throws -> FailoverScript {
        var last: FailoverScript?
        try await waitUntil("a run that does not cancel", details: { "\(last?.errors ?? "")\(group.logs)" }) {
            let script = try FailoverScript(group, variables: variables, holdingAfter: command)
            last = script
            if try await hasSucceeded(script) { return true }
            try #require(script.errors.contains("Nothing has changed."), "\(script.errors)")
            return false
        }
        return try #require(last)
    }

    var errors: String { process.errors }

    private var isHeld: Bool { !folder.text("held").isEmpty }

    func hasSent(_ command: String) -> Bool { folder.text("commands").contains(command) }

    func resume() { unlink(folder.file("held")) }

    /// Signals the whole process group, as a terminal does.
    func pressControlC() { kill(-process.pid, SIGINT) }

    /// Waits until the script has written these words to its standard error.
    func waitUntilItSays(_ words: String) async throws {
        try await waitUntil(words, details: { errors }) { errors.contains(words) }
    }

    /// Waits until the script fails, and checks its last words.
    func expectFailure(saying words: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        #expect(try await process.status() != 0, sourceLocation: sourceLocation)
        #expect(errors.hasSuffix("\(words) Nothing has changed.\n"), "\(errors)", sourceLocation: sourceLocation)
    }
}
