import Testing

@testable import ServerSupport

/// Checks what `dlock` says about a mistaken command line. A likely mistake must be refused or pointed out, a
/// correct line that only resembles one must pass, and no error may repeat a secret. Exit code 64 is a usage error.
///
/// The usual form is `dlock run [OPTIONS] NAME -- COMMAND`. If the name is missing, the program's name takes its place,
/// and the wrong command runs under the wrong lock.
@Suite(.timeLimit(.minutes(10))) struct MistakeTests {
    private let tool = CommandLineTool()

    /// Command lines that are a usage error with any of the test's texts in place of `WORD`.
    private static let lines = [
        ["WORD"], ["check", "WORD"], ["renew", "WORD"], ["release", "--force", "--owner", "WORD", "a"],
        ["status", "a", "WORD"], ["doctor", "WORD"], ["doctor", "--ttl=WORD"], ["run", "WORD"],
        ["run", "--wait", "WORD", "a", "true"],
    ]

    @Test(arguments: lines)
    func `A usage error repeats no password, no control character and no long text`(_ line: [String]) async throws {
        let long = String(repeating: "y", count: 50_000)
        for word in ["redis://:S3cr3t@db1", "db1:6380,password=S3cr3t", "one\n\u{1B}[31mtwo", long] {
            let finished = try await tool.run(line.map { $0.replacing("WORD", with: word) })
            #expect(finished.exitCode == 64 && finished.errors.utf8.count < 3_000)
            for part in ["S3cr3t", "\u{1B}", "one\n"] { #expect(!finished.errors.contains(part), "\(finished.errors)") }
        }
    }

    @Test func `A store URL without --store gets a hint, and the help names the store file`() async throws {
        #expect(try await tool.run("list", "redis://db1").errors.contains("a store is named with --store"))
        #expect(try await !tool.run("status", "a", "b").errors.contains("a store is named"))
        #expect(try await tool.run("--help").output.contains("/etc/dlock/store"))
    }

    @Test func `A program that is taken for the name is pointed out`() async throws {
        let says = "\"echo\" is taken as the name of the lock"
        #expect(try await tool.run("run", "--", "echo", "true").errors.contains(says))
        #expect(try await tool.run("run", "--", "echo", "--", "true").errors == "")
        #expect(try await tool.run("run", "--", "no-such-program", "true").errors == "")
    }

    @Test(
        arguments: ["run", "lead"],
        [
            ("--label $EMPTY deploy -- sh -c true", "\"sh\" is taken as the name of the lock"),
            ("--label $EMPTY deploy /bin/sh -c true", "\"/bin/sh\" is taken as the name of the lock"),
            ("$EMPTY -- bash true", "\"bash\" is taken as the name of the lock"),
            ("--label $EMPTY -q deploy -- true", "-q would be the value of --label"),
            ("--label $EMPTY --ttl=1m deploy -- true", "--ttl would be the value of --label"),
        ]
    )
    func `An empty variable that shifts the words is refused, also with --quiet`(
        _ verb: String,
        _ mistake: (words: String, says: String)
    ) async throws {
        let finished = try await tool.shell("EMPTY=; dlock \(verb) --quiet \(mistake.words)")
        #expect(finished.exitCode == 64 && finished.errors.contains(mistake.says), "\(finished)")
    }

    @Test(arguments: ["env true", "env -c true"])
    func `A program such as env in place of the lock's name gets a warning without --quiet`(_ words: String)
        async throws
    {
        let finished = try await tool.shell("dlock run -- \(words)")
        #expect(finished.errors.contains("\"env\" is taken as the name of the lock"), "\(finished)")
    }

    @Test func `A folder in place of the name is taken for a path, and not for a program`() async throws {
        let finished = try await tool.shell("dlock run -- /tmp true")
        #expect(finished.exitCode == 0 && finished.errors.contains("is only a name"), "\(finished)")
        #expect(!finished.errors.contains("is taken as the name"), "\(finished)")
    }

    @Test(arguments: [
        "env -c true", "-- deploy -c true", "sh -- sh -c true", "-c true sh", "--label=--ttl deploy -- true",
        "--label --other deploy -- true", "--quiet -- env true", "--quiet -- env -c true",
    ])
    func `Command lines that only resemble a shifted lock name get no warning`(_ words: String) async throws {
        let finished = try await tool.shell("dlock run \(words)")
        #expect(finished.exitCode == 0 && finished.errors == "", "\(finished)")
    }

    /// `--slot` runs a job once for each value. An unexpanded value never changes, so every run but the first is
    /// skipped.
    @Test func `A slot that no shell has expanded is refused, unless an equals sign says that it is meant`()
        async throws
    {
        let refused = try await tool.run("run", "--quiet", "--slot", "$(date +%F)", "job", "echo", "ran")
        #expect(refused.exitCode == 64 && refused.output == "", "\(refused)")
        #expect(refused.errors.contains("no shell has expanded") && refused.errors.contains("--slot=VALUE"))
        let meant = try await tool.run("run", "--slot=$(date +%F)", "job", "echo", "ran")
        #expect(meant.output == "ran\n" && meant.errors.contains("no shell has expanded"), "\(meant)")
    }

    @Test func `A relative folder that resembles a connection string is accepted only if it exists`() async throws {
        let script = "mkdir \"$DLOCK_STORE\" && cd \"$DLOCK_STORE\" && mkdir job@2 && for n in 2 3; do "
        let finished = try await tool.shell(script + "dlock run --store job@$n/locks x -- true; echo $?; done")
        #expect(finished.output == "0\n64\n", "\(finished)")
    }

    /// The script builds `/etc/dlock/store`, which names the default store, as Kubernetes mounts a ConfigMap: links in
    /// a folder with mode 777. Such modes are safe only on a read-only mount; otherwise any user could change the
    /// store.
    @Test(
        .enabled(if: Namespaces.ofMountsAreAllowed, "needs the right to mount, which root has"),
        arguments: [("ro", "644", 0), ("ro", "777", 0), ("rw", "644", 64)]
    )
    func `The store file may be a ConfigMap`(_ mount: String, _ mode: String, _ exitCode: Int32) async throws {
        let script = """
            set -e
            mount -t tmpfs -o mode=755 none /etc
            mkdir /etc/dlock; mount -t tmpfs -o mode=777 none /etc/dlock
            mkdir -m 755 /etc/dlock/..1; echo "$DLOCK_STORE" >/etc/dlock/..1/store; chmod \(mode) /etc/dlock/..1/store
            ln -s ..1 /etc/dlock/..data; ln -s ..data/store /etc/dlock/store
            mount -o remount,\(mount) /etc/dlock
            exec env -u DLOCK_STORE dlock run x -- printenv DLOCK_HELD_STORE
            """
        let finished = try await tool.shell("exec unshare --mount sh -c \"$SCRIPT\"", environment: ["SCRIPT": script])
        #expect(finished.exitCode == exitCode, "\(finished)")
        #expect(finished.output == (exitCode == 0 ? "file://\(tool.store)\n" : ""))
    }

    @Test(arguments: [
        ("-n backup true", "dlock run [OPTIONS] NAME -- COMMAND"), ("backup true", "dlock run [OPTIONS] NAME"),
        ("lock backup true", "dlock run [OPTIONS] NAME"), ("-V", "Did you mean '--version'?"),
        ("run --timeout 5 a true", "--wait limits the wait for the lock, and --hold-at-most"),
        ("run --max-time=5 a true", "--hold-at-most limits the command"), ("run --verbose a true", "'dlock status'"),
        ("run --once a true", "--once-each PERIOD"), ("wait --timeout 5 a", "--wait limits"),
        ("release -f a", "needs --force"),
    ])
    func `An option or verb of another tool gets a hint at dlock's equivalent`(_ line: String, _ says: String)
        async throws
    {
        let finished = try await tool.run(line.split(separator: " ").map(String.init))
        #expect(finished.exitCode == 64 && finished.errors.contains(says), "\(finished.errors)")
    }

    @Test func `A command that is not found names the lock, if the name may have been forgotten`() async throws {
        let forgotten = try await tool.run("run", "./job.sh", "arg1")
        #expect(forgotten.exitCode == 127)
        #expect(forgotten.errors.contains("arg1: command not found; \"./job.sh\" was taken as the name of the lock"))
        #expect(try await tool.run("run", "job", "--", "arg1").errors == "dlock: arg1: command not found\n")
    }

    @Test func `A name that resembles a lock file of flock gets a warning, unless the command is flock`() async throws {
        let file = "/var/lock/backup.lock"
        let alone = try await tool.run("run", file, "true")
        #expect(alone.exitCode == 0 && alone.errors.contains("does not exclude flock(1)"))
        #expect(try await tool.run("run", file, "--", "flock", "--version").errors == "")
        #expect(try await tool.run("run", "-q", file, "true").errors == "")
        #expect(try await tool.run("run", "/srv/data", "true").errors == "")
    }

    @Test func `The exit codes of status are those of its help`() async throws {
        #expect(try await tool.run("status", "free").exitCode == 0)
        #expect(try await tool.run("status", "--held-here", "free").exitCode == 1)
        let lines = try await tool.run("--help").output.split(separator: "\n").filter { $0.contains("'status") }
        #expect(lines.map { $0.contains("'status --held-here', 'status --inside'") } == [true])
    }
}
