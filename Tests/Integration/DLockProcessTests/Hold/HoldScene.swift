import TestSupport
import Testing

@testable import ServerSupport

/// Runs scripts with `dlock hold` in a process namespace of their own, where a wrong signal can hit no other test.
///
/// A scene is a script for bash, in which each command has to succeed. It also checks that no keeper or guard remains.
enum HoldScene {
    static let shells = ["dash", "bash"]
    static let interactiveShells = shells + ["zsh", "busybox sh"]
    static let requirement: Comment = "needs root, and a kernel that lets it make process namespaces"

    /// The scripts under test run in `shell`.
    static func play(
        _ scene: String,
        in shell: String = "dash",
        with tool: CommandLineTool = CommandLineTool(),
        sourceLocation: SourceLocation = #_sourceLocation,
        meanwhile: (RunningProcess) async throws -> Void = { _ in }
    ) async throws {
        let folder = TemporaryFolder()
        folder.create("scene", [prelude, scene, "await all_ended"].joined(separator: "\n"))
        let process = try tool.startShell(
            "cd \(folder.path) && exec unshare --pid --kill-child --mount-proc bash scene",
            environment: ["SH": shell, "PROJECT": PackageRoot.path]
        )
        try await meanwhile(process)
        let finished = try await process.finished()
        #expect(finished.exitCode == 0, "\(finished.errors)\n\(folder.text("errors"))", sourceLocation: sourceLocation)
    }

    private static let prelude = #"""
        set -eE
        trap 'echo "failed in line $LINENO ${BASH_LINENO[*]}: $BASH_COMMAND" >&2' ERR
        await() { echo "awaiting $*" >&2; until "$@"; do sleep 0.1; done; }
        exits() { local code=0; "${@:2}" || code=$?; [[ $code =~ ^($1)$ ]] || { echo "exit code $code" >&2; false; }; }
        lives() { [[ $(ps -o state= -p "$1") = [RSDT] ]]; }
        all_ended() { ! pgrep -r R,S,D,T '^(dlock|lock-guard)' >/dev/null; }
        keeper() { pgrep -r R,S,D,T -x dlock-keeper; }
        is_held() { exits 75 dlock run -qn "${1:-x}" true; }
        is_free() { dlock run -n "${1:-x}" true; }

        # Work that has the referee's lock until the file `go` exists.
        echo 'exec 7>>referee; flock -n 7 || exit; : >working
            until [ -e go ]; do sleep 0.1; done; exec 7>&-' >step

        # Starts a script in a session of its own. `begin` also waits for its step.
        start() { echo "$1" >"${2:-job}"; env --default-signal setsid "$SH" "${2:-job}" 2>>errors & script=$!; }
        begin() { rm -f go working; start "$1"; await test -e working; }
        HOLD='exec 9>>handle; dlock hold --fd 9 --ttl 15m x || exit'

        # Queues the next holder, which fails if it meets the step.
        queue_rival() {
            : >queued
            dlock run x -- flock -n referee true 2>queued & rival=$!
            await grep -q waiting queued
        }
        finish_step() { is_held; : >go; wait $rival; }

        # Starts an interactive shell on a new terminal, and types into it. `wait $terminal` gives the shell's exit code.
        open_prompt() {
            rm -f keys screen
            mkfifo keys
            : >screen
            # Without this file, zsh would ask how to configure it.
            : >.zshrc
            HOME=$PWD SHELL=/bin/sh env --default-signal script -qefc "exec $SH" /dev/null <keys >screen & terminal=$!
            exec 5>keys
        }
        enter() { echo "$1" >&5; }
        """#
}
