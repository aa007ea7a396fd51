import Testing

@testable import ServerSupport

/// The keeper of a hold does not get in the way of its script, and an operator can tell what it keeps.
@Suite(.timeLimit(.minutes(10)), .enabled(if: Namespaces.areAllowed, HoldScene.requirement))
struct KeeperTests {
    @Test func `No process of a hold has the name of the lock in its command line`() async throws {
        let scene = #"""
            begin 'exec 9>>handle; dlock hold --fd 9 shop-watchdog || exit; sh step'
            start 'exec 9>>handle; dlock hold --fd 9 shop-watchdog; exit' waiter
            await grep -q waiting errors
            await exits 1 pgrep -f shop
            # A guard has its keeper's name until it first runs.
            await pgrep -xf lock-guard
            test "$(pgrep -xf dlock-keeper)" = "$(keeper)"
            : >go
            wait $script
            """#
        try await HoldScene.play(scene)
    }

    @Test func `The folder in which a hold began can be unmounted`() async throws {
        let scene = #"""
            mkdir disk
            mount -t tmpfs none disk
            (
                cd disk
                dlock hold --fd 9 --store ../locks x
                cd ..
                umount disk
                dlock release --fd 9
                dlock run -n --store ./locks x true
            ) 9>>handle
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A caller does not wait for the keeper of a background job`() async throws {
        let scene = #"""
            chmod 1777 .
            cp "$(command -v dlock)" .
            cat >caller.py <<'END'
            import contextlib, os, socket, subprocess, sys
            kind, user = sys.argv[1], int(sys.argv[2])
            sockets = lambda: [end.detach() for end in socket.socketpair()]
            reading, writing = {"pipe": os.pipe, "socket": sockets, "terminal": os.openpty}[kind]()
            line = f"exec 9>>{kind}{user}; ./dlock hold --fd 9 --store ./{user} {kind} || exit; sleep 900 2>&- &"
            subprocess.run(["sh", "-c", line], stdout=subprocess.DEVNULL, stderr=writing, user=user, check=True)
            os.close(writing)
            # A terminal reports its end as an error.
            with contextlib.suppress(OSError):
                while os.read(reading, 1000):
                    pass
            END
            for user in 0 65534; do
                for kind in pipe socket terminal; do python3 caller.py $kind $user; done
            done
            # A guard has its keeper's name, and a job that of its shell, until it first runs.
            are_six() { test "$(pgrep -cr R,S,D -x "$1")" = 6; }
            await are_six lock-guard
            await are_six sleep
            are_six dlock-keeper
            pkill -x sleep
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A loss is reported through a socket while the script runs`() async throws {
        let scene = #"""
            echo "$HOLD; sh step" >job
            python3 -c 'import socket, subprocess
            ours, theirs = socket.socketpair()
            subprocess.run(["sh", "job"], stderr=theirs)
            theirs.close()
            print(ours.makefile().read())' >log & caller=$!
            await test -e working
            dlock release --force x
            wait $caller
            grep -q 'lost the lock' log
            """#
        try await HoldScene.play(scene)
    }

    @Test func `A block does not fail for the release of the block before it, but for a holder`() async throws {
        let scene = #"""
            begin '( dlock hold --fd 9 -n x || exit; sh step; exit ) 9>>handle
                ( dlock hold --fd 9 -n x; exit ) 9>>handle'
            ( exits 75 dlock hold --fd 9 -n x ) 9>>handle
            first=$(keeper)
            kill -STOP $first
            : >go
            # The second keeper takes this title just before its first attempt.
            has_waiter() { test "$(pgrep -cxf 'dlock hold')" = 2; }
            await has_waiter
            sleep 1
            kill -CONT $first
            wait $script
            """#
        try await HoldScene.play(scene)
    }

    @Test func `Of two holds that reach one descriptor at the same time, one is refused`() async throws {
        let scene = #"""
            # Locks the byte that lets one keeper at a time take a descriptor.
            python3 -c 'import fcntl, time
            handle = open("handle", "a")
            fcntl.lockf(handle, fcntl.LOCK_EX, 1, 2**61 - 12)
            open("blocking", "w")
            time.sleep(900)' & blocker=$!
            await test -e blocking
            start 'exec 9>>handle
                for name in x y; do ( dlock hold --fd 9 $name; echo $? >>codes ) & done
                wait'
            both_wait() { test "$(grep -c -e "-> .*:$(stat -c %i handle) " /proc/locks)" = 2; }
            await both_wait
            kill -KILL $blocker
            wait $script
            test "$(sort codes | xargs)" = '0 64'
            """#
        try await HoldScene.play(scene)
    }

    @Test(arguments: TestedStore.allCases)
    func `Status and the busy message lead to the daemon that keeps a hold`(store: TestedStore) async throws {
        let scene = #"""
            for options in '' '--print-env --one-of a'; do
                rm -f daemon
                start "exec 9>>handle; dlock hold --fd 9 --ttl 15m $options x >/dev/null || exit
                    setsid sleep 900 & echo \$! >daemon"
                wait $script
                exits 75 dlock run -n ${options#--print-env} x true 2>busy
                dlock status x >status
                for message in busy status; do
                    grep -q "(pid $script, job)" $message
                    grep -q 'may have exited' $message
                    search=$(sed -n 's/.*run on its host: \(grep [^;]*\).*/\1/p' $message)
                    test "$(eval "$search" || :)" = /proc/$(<daemon)/fdinfo/9
                done
                dlock status --json x >document
                grep -q '"label": "job"' document
                grep -q '"hold": true' document
                kill $(<daemon)
                await all_ended
            done
            """#
        try await store.with(.patient) { try await HoldScene.play(scene, with: $0) }
    }
}
