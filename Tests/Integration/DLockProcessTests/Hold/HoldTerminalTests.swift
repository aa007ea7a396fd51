import Testing

@testable import ServerSupport

/// After a loss no step of a script may run, even if an interactive shell reads it. Such a shell ignores TERM, and
/// nothing shows whether a person types its input. So it is ended if it has the descriptor, and only then.
///
/// A scene is a bash script in which every command must succeed; `HoldScene` defines its helpers. `$HOLD` opens
/// descriptor 9 and holds the lock x. `sh step` is the work: it creates the file `working`, and runs until it is ended.
/// Later steps create the file `continued`. `open_prompt` starts the shell `$SH` on a terminal with the pid `$terminal`,
/// and `enter` types into it. `await` repeats a command until it succeeds, `exits` expects an exit code, and
/// `all_ended` means that no dlock process is left.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Namespaces.areAllowed, HoldScene.requirement))
struct HoldTerminalTests {
    /// A preamble for scenes. `lose` takes the lock from the running step, by the given command or else by force. It
    /// expects that the process `$terminal` fails, and that no later step runs. A final `exit` keeps a surviving shell
    /// from hanging the scene.
    private static let losing = #"""
        lose() {
            await test -e working
            eval "${1:-dlock release --force x}"
            exits '[1-9][0-9]*' wait $terminal
            await all_ended
            flock -n referee true
            test ! -e continued
            rm working
        }
        printf '%s\n' "$HOLD" 'sh step' ': >continued' exit >job

        """#

    /// The script is larger than the terminal's buffers, so sshd still has a part of it at the loss.
    @Test(.enabled(if: SSHScene.isInstalled, SSHScene.requirement), arguments: HoldScene.interactiveShells)
    func `A script that ssh feeds to a terminal runs no step after a loss`(shell: String) async throws {
        let scene = #"""
            {
                printf '%s\n' "$HOLD" 'sh step'
                seq -f 'echo %080g >>continued' 2000
                echo exit
            } >long
            for command in '' "$SH -s"; do
                remote -tt $command <long >screen & terminal=$!
                lose
            done
            """#
        try await SSHScene.play(Self.losing + scene, in: shell)
    }

    @Test(arguments: HoldScene.interactiveShells)
    func `A prompt with the descriptor gets a warning, and runs no step after a loss`(shell: String) async throws {
        let scene = #"""
            pasted=$(<job)
            typed="$HOLD; for round in 1 2; do sh step; : >continued; done; exit"
            inherited="exec 9>>handle; $SH -c 'dlock hold --fd 9 x; sh step; :'; : >continued; exit"
            for input in "$pasted" "$typed" '. ./job' "$inherited"; do
                open_prompt
                enter "$input"
                lose
                grep -q 'warning: .*will end that shell.*subshell' screen
                grep -q 'lost the lock' screen
            done
            """#
        try await HoldScene.play(Self.losing + scene, in: shell)
    }

    @Test(arguments: HoldScene.interactiveShells)
    func `An idle prompt is ended with its jobs`(shell: String) async throws {
        let scene = #"""
            open_prompt
            enter 'nohup sleep 900 & echo $! >earlier'
            enter "$HOLD; : >working"
            lose
            exits 1 lives $(<earlier)
            """#
        try await HoldScene.play(Self.losing + scene, in: shell)
    }

    @Test(arguments: HoldScene.interactiveShells)
    func `A prompt is ended if it ignores HUP, or has lost its keeper`(shell: String) async throws {
        let scene = #"""
            open_prompt
            enter "trap '' HUP; . ./job"
            lose

            open_prompt
            enter '. ./job'
            lose 'kill -KILL $(keeper)'
            """#
        try await HoldScene.play(Self.losing + scene, in: shell)
    }

    /// When dash ends, the kernel ends the step, and bash must have its own signal by then. The idle jobs come between
    /// the two shells, so signals that were sent one by one would reach bash too late.
    @Test func `A shell inside another one runs no step after a loss`() async throws {
        let scene = #"""
            for loss in 'dlock release --force x' 'kill -KILL $(keeper)'; do
                rm -f held
                open_prompt
                enter 'for job in $(seq 40); do sleep 900 & done'
                enter "$HOLD; : >held; bash --norc; : >continued; exit"
                await test -e held
                enter 'sh step; : >continued; exit'
                lose "$loss"
            done
            """#
        try await HoldScene.play(Self.losing + scene, in: "dash")
    }

    /// With this trap, bash looks like its versions before 5.1, which catch TERM and do nothing. In /proc/PID/status
    /// the groups come before the signal masks.
    @Test func `An interactive shell that drops TERM is ended, under any name and without a terminal`() async throws {
        let scene = #"""
            ln -s "$(command -v bash)" renamed
            for shell in bash ./renamed 'setpriv --groups $(seq -s, 100000001 100001000) bash'; do
                SH=$shell open_prompt
                enter 'trap : TERM; . ./job'
                lose
            done
            env --default-signal setsid bash --norc -ic 'trap : TERM; . ./job' 2>>errors & terminal=$!
            lose
            """#
        try await HoldScene.play(Self.losing + scene)
    }

    /// Like `sudo`, this program looks like a shell with job control. HUP would skip its cleanup.
    @Test func `A program that has replaced the script gets TERM`() async throws {
        let scene = #"""
            cat >program <<END
            import signal, time
            for name in "HUP", "TERM", "TSTP":
                signal.signal(getattr(signal, "SIG" + name), lambda number, frame: exit(number))
            signal.signal(signal.SIGTTOU, signal.SIG_IGN)
            open("working", "w").close()
            time.sleep(900)
            END
            echo 'exec 9>>handle; dlock hold --fd 9 --hold-at-most 10s --kill-after 5s x; exec python3 program' >job
            open_prompt
            enter 'sh job; exit'
            exits 15 wait $terminal
            """#
        try await HoldScene.play(scene)
    }

    /// The limit leaves more time for the trap than a forced release does.
    @Test(arguments: HoldScene.shells)
    func `A prompt can clean up in a trap`(shell: String) async throws {
        let scene = #"""
            open_prompt
            enter 'trap "exit 7" HUP TERM; exec 9>>handle'
            enter 'dlock hold --fd 9 --hold-at-most 10s --kill-after 5s x; sh step; : >continued; exit'
            exits 7 wait $terminal
            test ! -e continued
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.interactiveShells)
    func `A prompt without the descriptor gets no warning, and keeps its jobs and its input`(shell: String) async throws
    {
        let scene = #"""
            open_prompt
            enter 'sleep 900 & echo $! >earlier'
            block='( dlock hold --fd 9 x || exit; sh step; : >continued; exit ) 9>>handle'
            for line in "$block" "$SH job" "$SH <job" "timeout 1h $SH job"; do
                rm -f working code
                enter "$line"
                await test -e working
                enter 'echo $? >code'
                dlock release --force x
                await test -s code
                grep -qE '143|137' code
                await all_ended
            done
            lives $(<earlier)
            test ! -e continued
            exits 1 grep -q warning screen
            """#
        try await HoldScene.play(Self.losing + scene, in: shell)
    }

    @Test func `A prompt that is PID 1 is refused, since a loss could not end it`() async throws {
        let scene = #"""
            SH='unshare --pid --fork --mount-proc bash' open_prompt
            enter "$HOLD"
            enter 'exit'
            exits 64 wait $terminal
            grep -q 'PID 1.*subshell' screen
            """#
        try await HoldScene.play(scene)
    }
}
