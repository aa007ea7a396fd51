import Testing

@testable import ServerSupport

/// How long the lock of `dlock hold` lasts, and what its script sees. The lock must cover all of the script's work, and
/// be free afterwards.
///
/// `dlock hold --fd 9 x` takes the lock x for a shell script. A background process, the keeper, holds it while any
/// process has that descriptor open; a second one, the guard, ends the work if the keeper is killed.
///
/// A scene is a bash script in which every command must succeed; `HoldScene` defines its helpers. `$HOLD` opens
/// descriptor 9 and holds x. `sh step` is the work: it creates the file `working`, and keeps an flock on `referee`
/// until the file `go` exists. `start` runs a script in the shell `$SH`, with the pid `$script`, and `begin` also waits
/// for its step. `await` repeats a command until it succeeds, `exits` expects an exit code, and `all_ended` means that
/// no dlock process is left. `queue_rival` queues a next holder, which fails if the step still runs. `finish_step`
/// checks that x is still held, ends the step, and expects the rival to succeed. Exit code 75 means a busy lock, and 64
/// wrong usage.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Namespaces.areAllowed, HoldScene.requirement))
struct HoldTests {
    @Test(arguments: TestedStore.allCases)
    func `A block holds the lock until its end, and a release returns when it is free`(store: TestedStore) async throws
    {
        let scene = #"""
            begin '( dlock hold --fd 9 --ttl 15m x || exit; sh step ) 9>>handle; sleep 900'
            queue_rival
            finish_step
            lives $script
            start "$HOLD; sleep 900 & dlock release --fd 9 && dlock run -n x true" second
            wait $script
            test ! -s handle
            """#
        try await store.with(.patient) { tool in
            for shell in HoldScene.shells { try await HoldScene.play(scene, in: shell, with: tool) }
        }
    }

    @Test(arguments: HoldScene.shells)
    func `A block that ends with exit covers a last step that closes its descriptors`(shell: String) async throws {
        let scene = #"""
            begin '( dlock hold --fd 9 x || exit; sh -c "exec 9>&-; . ./step"; exit ) 9>>handle'
            queue_rival
            finish_step
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A step keeps the lock when its shell dies`(shell: String) async throws {
        let scene = #"""
            for signal in TERM KILL; do
                begin "$HOLD; sh step; :"
                queue_rival
                kill -$signal $script
                exits '143|137' wait $script
                finish_step
            done
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A trap keeps the lock after a signal to the group, the keeper and the guard`(shell: String) async throws {
        let scene = #"""
            for signal in INT TERM HUP; do
                rm -f ready go working
                start "$HOLD; trap 'sh step' EXIT; trap exit $signal; : >ready; while :; do sleep 0.1; done"
                await test -e ready
                await pgrep -r R,S,D -x lock-guard
                queue_rival
                kill -$signal -- -$script $(keeper) $(pgrep -x lock-guard)
                await test -e working
                finish_step
                await all_ended
            done
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A killed script frees the lock, and a daemon keeps it`(shell: String) async throws {
        let scene = #"""
            begin "$HOLD; sh step"
            kill -KILL -- -$script
            dlock run -q x -- flock referee true
            begin "$HOLD; setsid -f sh step"
            wait $script
            queue_rival
            finish_step
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `Status shows the script, and the exit codes are those of run`(shell: String) async throws {
        let scene = #"""
            begin 'exec 9>>handle; variables=$(dlock hold --fd 9 --print-env x; :); sh step; :'
            [[ $(dlock status x) = *"pid $script, job"* ]]
            hold() { "$SH" -c 'exec 9>>handle; dlock hold --fd 9 "$@"; exit' sh "$@"; }
            exits 75 hold -n x
            exits 3 hold -w 0.01 -E 3 x
            exits 75 hold -n --also x y
            hold --next --one-of a pool
            hold --permits 2 z >output
            test ! -s output
            : >go
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `A wait ends with its caller, and on a signal`(shell: String) async throws {
        let scene = #"""
            begin "$HOLD; sh step"
            no_waiter() { [[ $(dlock status x) != *waiter-script* ]]; }
            for line in 'dlock hold --fd 9 x' 'variables=$(dlock hold --fd 9 --print-env x; :)'; do
                : >errors
                start "exec 9>>handle; $line; :" waiter-script
                await grep -q waiting errors
                exits 1 no_waiter
                kill -KILL $script
                await no_waiter
            done
            : >errors
            start "$HOLD" waiter-script
            await grep -q waiting errors
            kill $(pgrep -P $script)
            exits 143 wait $script
            no_waiter
            : >go
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test(arguments: HoldScene.shells)
    func `The variables survive eval, and tell a nested dlock of the hold`(shell: String) async throws {
        let scene = #"""
            export NAME=$'it\'s $(a) \xff'
            "$SH" -ec 'exec 8>>handle 9>>handle
                eval "$(dlock hold --fd 8 --print-env "$NAME")"
                test "$DLOCK_NAME" = "$NAME"
                test "$DLOCK_TOKEN" -gt 0
                eval "$(dlock hold --fd 9 --print-env --one-of a,b --count 2 pool)"
                test "$DLOCK_RESOURCE" = a,b'
            start 'exec 9>>handle; eval "$(dlock hold --fd 9 --print-env x)"; dlock run -w 0.01 x true'
            exits 75 wait $script
            grep -q 'an enclosing dlock holds' errors
            """#
        try await HoldScene.play(scene, in: shell)
    }

    /// A keeper that kept an inherited pipe would make its reader hang. One that kept the descriptor of another hold
    /// would keep that lock. So a, b and c must be free once their descriptors are closed, and d still held.
    @Test(arguments: HoldScene.shells)
    func `The keeper keeps no pipe and no other hold open`(shell: String) async throws {
        let scene = #"""
            "$SH" -ec 'exec 6>>handle 7>>handle 8>>handle 9>>handle
                output=$(dlock hold --fd 6 a 2>&1)
                dlock hold --fd 7 b 2>&1 3>&1 | cat
                dlock hold --fd 8 c 2>&8
                dlock hold --fd 9 d
                exec 6>&- 7>&- 8>&-
                dlock run -q --also b --also c a true
                dlock run -qn -E 0 d false'
            bash -c 'exec 9>>handle; exec 2> >(cat); dlock hold --fd 9 x; exit'
            """#
        try await HoldScene.play(scene, in: shell)
    }

    @Test func `A descriptor has one hold at a time`() async throws {
        let scene = #"""
            (
                dlock release --fd 9
                dlock hold --fd 9 x
                exits 64 dlock hold --fd 9 y
                is_held
                dlock release --fd=9
                dlock hold --fd 9 y
                is_free x
                is_held y
            ) 9>>handle
            """#
        try await HoldScene.play(scene)
    }

    @Test func `dlock hold refuses a descriptor, option or namespace that it cannot support`() async throws {
        let scene = #"""
            refuses() { exits 64 "${@:2}" 2>message; grep -q "$1" message; }
            refuses 'not open.*9>>FILE' dlock hold --fd 9 x
            refuses 'only for reading.*9>>FILE' dlock hold --fd 9 x 9<step
            refuses 'a device.*9>>FILE' dlock hold --fd 9 x 9>/dev/null
            refuses 'a folder.*9>>FILE' dlock hold --fd 9 x 9<.
            refuses 'use --no-wait' dlock hold --nonblock x
            refuses 'release --fd' dlock hold -u 9
            refuses '9>>FILE' dlock release --fd 9
            refuses 'PID 1.*dlock run' unshare --pid --fork --mount-proc sh -c "$HOLD"
            refuses '/proc.*dlock run' unshare --pid --fork sh -c "($HOLD)"
            refuses '/proc.*dlock run' unshare --mount sh -c "mount -t tmpfs none /proc; $HOLD"
            is_free
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A hold that would not protect its script is refused, and a path as its name gets a warning`()
        async throws
    {
        let scene = #"""
            refuses() { exits 64 bash -c "$2; exit" 2>message; grep -q "$1" message; await all_ended; }
            refuses 'released at once' 'dlock hold -q --fd 9 x 9>>handle'
            refuses 'continue without the lock' 'exec 9>>handle; dlock hold -q --fd 9 -n -E 0 x'
            bash -c 'exec 9>>handle; dlock hold --fd 9 "$PWD/handle"; exit' 2>message
            grep -q 'warning: .*does not exclude flock.*&& flock 9' message

            # The default store of root is in /run, of which this scene has its own.
            mount -t tmpfs none /run
            unset DLOCK_STORE
            sh -c "$HOLD"
            await all_ended
            chown 65534 handle
            refuses "another user's file needs one" "$HOLD"
            DLOCK_STORE=local sh -c "$HOLD"
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A user cannot hold for a script of root, but for one of their own`() async throws {
        let scene = #"""
            chmod 1777 .
            cp "$(command -v dlock)" .
            as_user='setpriv --reuid 65534 --regid 65534 --clear-groups'
            (umask 0; : >handle)
            exits 64 sh -c "exec 9>>handle; $as_user ./dlock hold --fd 9 --store ./own x; exit" 2>message
            grep -q 'another user' message
            $as_user sh -ec 'exec 9>>handle; ./dlock hold --fd 9 --store ./own x; ./dlock release --fd 9'
            """#
        try await HoldScene.play(scene)
    }

    /// No thread of the keeper or the guard may have a context switch for 3 s.
    @Test func `An idle keeper sleeps`() async throws {
        let scene = #"""
            begin "$HOLD; sh step"
            switches() { cat /proc/{$(keeper),$(pgrep -x lock-guard)}/task/*/status | grep ctxt_switches; }
            is_idle() { local before; before=$(switches) && sleep 3 && test "$before" = "$(switches)"; }
            await is_idle
            : >go
            """#
        try await HoldScene.play(scene)
    }

    /// Runs the replacements for flock(1) that the migration guide prints.
    @Test(arguments: HoldScene.shells)
    func `The lines that replace the forms of flock work`(shell: String) async throws {
        let scene = #"""
            sed -n '/^### Each form/,/^##/p' "$PROJECT/docs/guides/migrating.md" | grep 'dlock ' >lines
            test "$(wc -l <lines)" = 8
            echo 'echo ran' >work
            chmod +x work
            while read -r line; do
                test "$("$SH" -ec "$line")" = ran
                await all_ended
            done <lines
            """#
        try await HoldScene.play(scene, in: shell)
    }
}
