import Testing

@testable import ServerSupport

/// When the lock of `dlock hold` is lost, its script must be ended, however it was started. `HoldTerminalTests`
/// has the scripts that an interactive shell reads.
///
/// `dlock hold --fd 9 x` takes the lock x for a shell script. A background process, the keeper, holds it while any
/// process has that descriptor open; a second one, the guard, ends the work if the keeper is killed.
///
/// A scene is a bash script in which every command must succeed; `HoldScene` defines its helpers. `$HOLD` opens
/// descriptor 9 and holds x. `sh step` is the work: it creates the file `working`, and keeps an flock on `referee`
/// until the file `go` exists. `start` runs a script in the shell `$SH`, with the pid `$script`, and `begin` also waits
/// for its step. `await` repeats a command until it succeeds, `exits` expects an exit code, and `all_ended` means that
/// no dlock process is left. `open_prompt` starts an interactive shell, and `enter` types into it. Exit code 80 reports
/// a lost lock; 129, 143 and 137 mean HUP, TERM and KILL.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Namespaces.areAllowed, HoldScene.requirement))
struct HoldScriptTests {
    /// A preamble for scenes with hidden descriptors. As in a container, root lacks `CAP_SYS_PTRACE`: it can signal
    /// `$HIDDEN`, a process of another user, but cannot see which descriptors that process has.
    private static let withoutTracing = #"""
        SH="setpriv --bounding-set=-sys_ptrace $SH"
        HIDDEN='setpriv --reuid 65534 sleep 901'
        is_hidden() { pgrep -r R,S,D -u 65534 -f '^sleep 901' >hidden; }

        """#

    @Test(arguments: HoldScene.shells)
    func `A script that has become a program with hidden descriptors is ended`(shell: String) async throws {
        let scene = #"""
            for line in "$HOLD; exec $HIDDEN" "( dlock hold --fd 9 x || exit; exec $HIDDEN ) 9>>handle; :" \
                "exec 9>>handle; ( dlock hold --fd 9 x || exit; : >held; exec $HIDDEN ) & until [ -e held ]; do sleep 0.1; done"
            do
                echo "$line" >job
                env --default-signal setsid $SH job 2>>errors &
                await is_hidden
                dlock release --force x
                await exits 1 lives $(<hidden)
                await all_ended
            done
            """#
        try await HoldScene.play(Self.withoutTracing + scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A job with hidden descriptors is ended at a prompt, and so is what replaces the prompt`(shell: String)
        async throws
    {
        let scene = #"""
            for line in "$HIDDEN" "exec $HIDDEN"; do
                open_prompt
                enter "$HOLD; $line"
                await is_hidden
                dlock release --force x
                await exits 1 lives $(<hidden)
                await all_ended
            done
            """#
        try await HoldScene.play(Self.withoutTracing + scene, in: shell)
    }

    @Test func `A script that has closed its descriptor is spared`() async throws {
        let scene = #"""
            begin "$HOLD; sh step & exec 9>&-; : >closed; exec sleep 900"
            await test -e closed
            dlock release --force x
            await all_ended
            flock -n referee true
            lives $script
            """#
        try await HoldScene.play(scene)
    }

    @Test(arguments: HoldScene.shells)
    func `A piped script is ended, whatever its arguments are`(shell: String) async throws {
        let scene = #"""
            echo "$HOLD; sh step; : >continued" | env --default-signal "$SH" -s -- -i /opt 2>>errors & script=$!
            await test -e working
            [[ $(dlock status x) = *"pid $script, $SH)"* ]]
            dlock release --force x
            exits '143|137' wait $script
            test ! -e continued
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells + ["busybox sh"])
    func `A script in a terminal is ended, even with job control and the traps of a prompt`(shell: String) async throws
    {
        let scene = #"""
            SH=dash open_prompt
            steps="$HOLD; sh step; : >continued"
            echo "$steps" >plain
            echo "set -m; $steps" >monitoring
            echo "trap '' TSTP; $steps" >unstoppable
            echo "set -m; trap '' TERM QUIT TSTP TTOU; $steps" >disguised
            for line in "$SH <monitoring" "$SH <unstoppable" "$SH <disguised" "$SH disguised" "$SH -ic '. ./plain'" \
                "$SH -i <plain"
            do
                rm -f working code
                enter "$line"'; echo $? >code'
                await test -e working
                dlock release --force x
                await test -s code
                grep -qE '129|143|137' code
                await all_ended
            done
            test ! -e continued
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A script that ignores TERM starts no further step, even under nohup`(shell: String) async throws {
        let scene = #"""
            echo 'trap "" TERM; env --default-signal sh step; : >continued' >deaf
            for line in '. ./deaf' "$SH deaf" "nohup $SH deaf" "trap '' HUP; . ./deaf"; do
                begin "$HOLD; $line; : >continued"
                dlock release --force x
                exits '129|143|137' wait $script
                await all_ended
                test ! -e continued
            done
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test func `A program that ignores TERM keeps its grace period`() async throws {
        let scene = #"""
            begin 'exec 9>>handle
                mkfifo orders
                exec 8<>orders
                env --ignore-signal=TERM head -n 1 orders >answer &
                until pgrep -x head; do sleep 0.1; done
                dlock hold --fd 9 --hold-at-most 10s --kill-after 5s x || exit
                sh step'
            exits 143 wait $script
            flock referee true
            echo finished 1<>orders
            await all_ended
            grep -q finished answer
            """#
        try await HoldScene.play(scene)
    }

    /// Without TERM the consumer would see only the end of its input, and commit incomplete data.
    @Test func `A reader of the script's data gets TERM, so that it does not take the loss for their end`() async throws
    {
        let scene = #"""
            echo 'trap ": >rolled-back; exit" TERM; cat; : >committed' >consumer
            begin 'exec 9>>handle; { dlock hold --fd 9 --hold-at-most 15s x || exit; sh step; } | sh consumer'
            await all_ended
            test -e rolled-back
            test ! -e committed
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A logger outlives TERM, so that the cleanup can write to it`() async throws {
        let scene = #"""
            begin 'exec > >(cat | tee log >/dev/null) 2>&1
                trap "sleep 0.5; echo first; sleep 0.5; echo rolled back" EXIT
                exec 9>>handle
                dlock hold --fd 9 --hold-at-most 24s --kill-after 12s x || exit
                sh step'
            exits 143 wait $script
            await grep -q 'rolled back' log
            grep -q "ending the script's work" log
            """#
        try await HoldScene.play(scene, in: "bash")
    }
}
