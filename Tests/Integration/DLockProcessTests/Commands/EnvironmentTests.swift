import DistributedLocks
import Foundation
import LockStores
import TestSupport
import Testing

@testable import ServerSupport

/// Everywhere where people put a command.
@Suite(.timeLimit(.minutes(10))) struct EnvironmentTests {
    private let tool = CommandLineTool()

    @Test(.enabled(if: Namespaces.ofMountsAreAllowed, "needs the right to mount, which root has"))
    func `Without proc the command runs, and a run without a command fails`() async throws {
        let masked = "mount -t tmpfs none /proc"
        let ran = try await tool.shell("unshare --mount sh -c '\(masked); dlock run x -- echo ran'")
        #expect(ran.output == "ran\n")
        #expect(ran.exitCode == 0)
        let code = try await tool.shell("unshare --mount sh -c '\(masked); dlock run x -- sh -c \"exit 9\"'")
        #expect(code.exitCode == 9)
        let bare = try await tool.shell("unshare --mount sh -c '\(masked); dlock'")
        #expect(bare.exitCode == 64)
    }

    @Test(.enabled(if: Namespaces.ofMountsAreAllowed, "needs the right to mount, which root has"))
    func `In a chroot without anything but the programs`() async throws {
        let script = """
            set -e
            root=$(mktemp -d); trap 'cd /; umount -l "$root/tree"; rmdir "$root/tree" "$root"' EXIT; mkdir "$root/tree"
            mount -t tmpfs none "$root/tree"; cd "$root/tree"; mkdir -p store dev
            for folder in bin lib lib64 usr opt "$(dirname "$(command -v dlock)")"; do
                if [ -e "/${folder#/}" ]; then mkdir -p "./$folder"; mount --bind "/${folder#/}" "./$folder"; fi
            done
            chroot . "$(command -v dlock)" run --store /store x -- sh -c 'echo in $DLOCK_HELD_STORE; test ! -e /proc/self'
            """
        let file = tool.scratch.create("script", script)
        let finished = try await tool.shell("unshare --mount sh '\(file)'")
        #expect(finished.output == "in file:///store\n")
        #expect(finished.exitCode == 0, "\(finished.errors)")
    }

    @Test(arguments: ["<&-", ">&-", "2>&-", "<&- >&- 2>&-", "</dev/null >/dev/full 2>/dev/full"])
    func `With closed or full streams`(_ streams: String) async throws {
        let mark = tool.scratch.file("mark")
        let finished = try await tool.shell("dlock run x -- sh -c 'echo > \"\(mark)\"; exit 7' \(streams)")
        #expect(finished.exitCode == 7)
        #expect(FileManager.default.fileExists(atPath: mark))
    }

    @Test(arguments: [
        "status x", "list --json", "--help", "run --help", "--version", "--generate-completion-script bash",
    ])
    func `Output that cannot be written is an error`(_ arguments: String) async throws {
        let finished = try await tool.shell("dlock \(arguments) >/dev/full")
        #expect(finished.exitCode == 74)
        #expect(finished.errors == "dlock: cannot write to standard output: No space left on device\n")
    }

    @Test func `With hardly any environment, as under cron`() async throws {
        let script = "env -i SHELL=/bin/sh HOME=/ PATH=/usr/bin:/bin LOGNAME=nobody '\(CommandLineTool.path)'"
        let finished = try await tool.shell("cd /; \(script) run --store '\(tool.store)' x -- sh -c 'echo $DLOCK_NAME'")
        #expect(finished.output == "x\n")
        #expect(finished.errors == "")
        let none = try await tool.shell("env -i '\(CommandLineTool.path)' run --store '\(tool.store)' x -c 'echo $0'")
        #expect(none.output == "/bin/sh\n")
    }

    @Test func `Under make with several jobs`() async throws {
        let script = """
            printf 'all: a b c d\\na b c d:\\n\\t@dlock run x -- sh -c "echo in; echo out"\\n' | make -s -j 4 -f -
            """
        let finished = try await tool.shell(script)
        #expect(finished.output == String(repeating: "in\nout\n", count: 4))
        #expect(finished.exitCode == 0, "\(finished.errors)")
    }

    @Test func `Under xargs with several processes`() async throws {
        let finished = try await tool.shell("seq 8 | xargs -P 4 -n 1 dlock run -q x -- sh -c 'echo in; echo out'")
        #expect(finished.output == String(repeating: "in\nout\n", count: 8))
        #expect(finished.errors == "")
    }

    @Test func `Under timeout the command ends with the lock`() async throws {
        let finished = try await tool.shell("timeout 1 dlock run x -- sleep 900; echo $?; dlock run -n x -- echo free")
        #expect(finished.output == "124\nfree\n")
    }

    @Test func `Under nohup HUP is ignored`() async throws {
        let finished = try await tool.shell(
            "nohup dlock run x -- sh -c 'kill -HUP $$ $PPID; echo still here' 2>/dev/null | cat"
        )
        #expect(finished.output == "still here\n")
    }

    @Test func `In a session of its own, and in a command substitution`() async throws {
        #expect(try await tool.shell("setsid --wait dlock run x -- echo mine").output == "mine\n")
        let text = try await tool.shell("text=$(dlock run x -- echo inside); echo \"[$text]\"")
        #expect(text.output == "[inside]\n")
    }

    @Test func `In a window of tmux, Ctrl-C and the end of the window end the command and free the lock`() async throws
    {
        let script = """
            folder=$(mktemp -d); cd "$folder"; export TMUX_TMPDIR=$folder
            trap 'tmux kill-server 2>/dev/null; rm -rf "$folder"' EXIT
            until_true() { for i in $(seq \(waitTimeoutSeconds * 10)); do eval "$1" && return; sleep 0.1; done; echo "never: $1"; }
            window() { tmux -f /dev/null new-session -d "trap : INT; dlock run -q x -- sh -c 'echo > begun; exec sleep 900'; echo \\$? > code"; }
            window; until_true 'test -e begun'
            dlock run -n x true 2>/dev/null; echo $?
            tmux send-keys C-c; until_true 'test -s code'; cat code
            dlock run -n x true; echo $?
            rm begun; window; until_true 'test -e begun'
            tmux kill-session; until_true 'dlock run -n x true 2>/dev/null'
            """
        let finished = try await tool.shell(script)
        #expect(finished.output == "75\n130\n0\n", "\(finished.errors)")
    }

    @Test func `A bare dlock prints its overview on standard error, and help on standard output`() async throws {
        let bare = try await tool.run()
        #expect(bare.exitCode == 64)
        #expect(bare.output == "")
        #expect(bare.errors.contains("SUBCOMMANDS:"))
        #expect(try await tool.run("--", "run", "x", "true").exitCode == 64)
        let help = try await tool.run("--help")
        #expect(help.exitCode == 0)
        #expect(help.output.contains("SUBCOMMANDS:"))
        #expect(help.errors == "")
        #expect(help.output.split(separator: "\n").count < 50, "the options of stores are not in the overview")
    }

    @Test func `The command stores shows each form of a URL, and the options of the store that is named`() async throws
    {
        func page(_ arguments: String...) async throws -> String {
            let stores = try await tool.run(["stores"] + arguments, environment: ["COLUMNS": "60"])
            #expect(stores.exitCode == 0 && stores.errors == "")
            #expect(stores.output.split(separator: "\n").allSatisfy { $0.count <= 60 })
            return plain(stores.output)
        }
        // Without the ends of lines.
        func plain(_ text: String) -> String { text.lowercased().filter { !$0.isWhitespace } }
        let overview = try await page()
        for kind in StoreRegistry.standard.kinds {
            let own = try await page(kind.name)
            for form in kind.forms {
                let text = plain("\(form.url)\(form.meaning).")
                #expect(overview.contains(text) && own.contains(text))
            }
            for option in kind.options {
                let text = plain("\(option.name)=\(option.example)\(option.meaning). Takes \(option.takes)")
                #expect(own.components(separatedBy: text).count == 2 && !overview.contains(text), "\(text)")
            }
            #expect(own.contains("memory:") == kind.isWithinProcess)
        }
    }
}
