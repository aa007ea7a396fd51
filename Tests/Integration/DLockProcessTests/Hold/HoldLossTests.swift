import Testing

@testable import ServerSupport

/// Which processes are ended when the lock of `dlock hold` is lost. Work must not continue without its lock, so the
/// sharers (the processes that have the hold's descriptor) and their descendants end. Unrelated processes are
/// spared.
///
/// `dlock hold --fd 9 x` takes the lock x for a shell script. A background process, the keeper, holds it while any
/// process has that descriptor open; a second one, the guard, ends the work if the keeper is killed.
///
/// A scene is a bash script in which every command must succeed; `HoldScene` defines its helpers. `$HOLD` opens
/// descriptor 9 and holds x. `sh step` is the work: it creates the file `working`, and keeps an flock on `referee`
/// until the file `go` exists. `start` runs a script in the shell `$SH`, with the pid `$script`, and `begin` also waits
/// for its step. `await` repeats a command until it succeeds, `exits` expects an exit code, and `all_ended` means that
/// no dlock process is left. `open_prompt` starts an interactive shell, and `enter` types into it. Exit code 80 reports
/// a lost lock; 143 and 137 mean TERM and KILL. `queue_rival` queues a next holder, which fails if the step still runs.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Namespaces.areAllowed, HoldScene.requirement))
struct HoldLossTests {
    @Test(arguments: TestedStore.allCases)
    func `The work of a killed keeper ends before the lock is free`(store: TestedStore) async throws {
        let scene = #"""
            begin "$HOLD; trap '' TERM; setsid -w sh step 9>&-; : >continued"
            queue_rival
            kill -KILL $(keeper)
            wait $rival
            exits 137 wait $script
            test ! -e continued
            await grep -q 'its keeper was killed' errors
            """#
        try await store.with(.patient) { tool in
            for shell in HoldScene.shells { try await HoldScene.play(scene, in: shell, with: tool) }
        }
    }

    @Test(arguments: HoldScene.shells)
    func `A loss ends the sharers and their descendants, and no other process`(shell: String) async throws {
        let scene = #"""
            begin 'sleep 900 & echo $! >same-group
                sleep 900 9>>handle & echo $! >same-path
                (
                    dlock hold --fd 9 x || exit
                    (trap "" TERM; setsid sleep 900 4>&9 9>&- & echo $! >daemon)
                    setpriv --reuid 65534 sleep 900 & echo $! >other-user
                    dlock hold --fd 8 inner || exit
                    dlock run nested -- setsid -w sh step 8>&- 9>&-
                    : >continued
                ) 8>>handle 9>>handle
                wait'
            holder=$script
            start "$HOLD; until [ -e go ]; do sleep 0.1; done" waiter
            await grep -q waiting errors
            dlock release --force x
            for name in daemon other-user; do await exits 1 lives $(<$name); done
            flock referee true
            dlock run -q --also nested inner true
            : >go
            wait $script
            await all_ended
            for process in $holder $(cat same-group same-path); do lives $process; done
            test ! -e continued
            grep -q lost errors
            """#
        try await HoldScene.play(scene, in: shell)
    }

    /// The limit is `--hold-at-most`. The script's trap can run only if TERM comes before KILL.
    @Test(arguments: HoldScene.shells)
    func `At the limit TERM comes first, and a release in the trap reports the loss`(shell: String) async throws {
        let scene = #"""
            start 'exec 9>>handle
                trap "dlock release --fd 9; exit \$?" TERM
                dlock hold --fd 9 --hold-at-most 30s --kill-after 15s x || exit
                sh step'
            exits 80 wait $script
            await grep -q hold-at-most errors
            dlock run -q x -- flock -n referee true
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test func `A loss is reported through a pipe`() async throws {
        let scene = #"""
            begin "($HOLD; sh step) 2>&1 | cat >log"
            dlock release --force x
            wait $script
            grep -q lost log
            """#
        try await HoldScene.play(scene)
    }

    /// `\023` is Ctrl-S, which blocks all output to the terminal, including the message about the loss. `\021` (Ctrl-Q)
    /// resumes it.
    @Test func `A terminal that is stopped by Ctrl-S does not keep the lock past its limit`() async throws {
        let scene = #"""
            open_prompt
            echo 'read line; exec 9>>handle; dlock hold --fd 9 --hold-at-most 20s x && sh step; :' >job
            enter "$SH job"
            await pgrep -f "^$SH job"
            enter $'\023'
            await test -e working
            dlock run -q x -- flock -n referee true
            enter $'\021'
            await grep -q hold-at-most screen
            """#
        try await HoldScene.play(scene)
    }

    /// The keeper is stopped, so `dlock release` still waits for it when it is killed. The script must then end with
    /// the exit code of that command, and not by a signal.
    @Test func `After a release the death of the keeper ends nothing`() async throws {
        let scene = #"""
            begin "$HOLD; sh step; dlock release --fd 9"
            kill -STOP $(keeper)
            await pgrep -r T -x dlock-keeper
            : >go
            await exits 1 grep -q OFDLCK /proc/$script/fdinfo/9
            kill -KILL $(keeper)
            exits 80 wait $script
            """#
        try await HoldScene.play(scene)
    }

    @Test(arguments: HoldScene.shells)
    func `A stopped script keeps its lease, and a stopped keeper loses the work`(shell: String) async throws {
        let scene = #"""
            begin 'exec 9>>handle; dlock hold --fd 9 --ttl 24s x || exit; sh step'
            kill -STOP -- -$script
            # Longer than the lease.
            sleep 25
            is_held
            kill -CONT -- -$script
            kill -STOP $(keeper)
            exits '143|137' wait $script
            flock referee true
            kill -CONT $(keeper)
            """#
        try await TestedStore.redis.with { try await HoldScene.play(scene, in: shell, with: $0) }
    }

    @Test(arguments: HoldScene.shells)
    func `The work ends while the server is stopped`(shell: String) async throws {
        let scene = #"""
            begin 'exec 9>>handle; dlock hold --fd 9 --ttl 24s x || exit; sh step'
            echo held
            exits '143|137' wait $script
            flock referee true
            await grep -q lost errors
            echo ended
            """#
        try await TestedStore.redis.withServer(.own) { server in
            try await HoldScene.play(scene, in: shell, with: server.tool(.patient)) { process in
                try await process.waitForOutput("held")
                try await server.pause()
                defer { server.resume() }
                try await process.waitForOutput("ended")
            }
        }
    }
}
