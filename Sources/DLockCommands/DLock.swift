public import ArgumentParser
import CDLockChild
import CDLockExecutor
import DistributedLocks
import LockStores

/// The `dlock` command.
public struct DLock: AsyncParsableCommand {
    /// How the command introduces itself.
    public static let configuration = CommandConfiguration(
        commandName: "dlock",
        abstract: "Run commands under a distributed lock, and see who holds it.",
        usage: "dlock <subcommand> [<options>] ...",
        discussion: """
            Examples:
              dlock run backup -- pg_dump mydb
              dlock run --wait 30s backup -- pg_dump mydb
              dlock status backup

            Plain locks default to 'local', a folder of your user on this machine. Name a store with --store, \
            DLOCK_STORE or \(StoreFile.system.path); jobs, leaders, sequences and pools need one. 'dlock stores' lists the URLs.

            Exit codes ('run' has that of the command, or 128+n if signal n ended it):
              1         'release --force': the lock is not held
              1         'status --held-here', 'status --inside': the answer is no
              1, 2      'doctor': there are warnings; the store is not fit
              64        usage error
              69        the store cannot be reached, or has failed
              71        the system has no process or thread left
              74        standard output cannot be written
              75        the lock is still held, a deadlock, or a superseded --sequence
              77        the store denies access
              80        the lock was lost, --hold-at-most has passed, or a job was cut off
              126, 127  the command cannot be executed, or found
            """,
        version: VersionText.text(commit: dlock_built_commit()),
        groupedSubcommands: [
            CommandGroup(
                name: "Locking",
                subcommands: [RunCommand.self, LeadCommand.self, HoldCommand.self, WaitCommand.self, ServeCommand.self]
            ),
            CommandGroup(
                name: "Pipeline",
                subcommands: [AcquireCommand.self, RenewCommand.self, CheckCommand.self, ReleaseCommand.self]
            ),
            CommandGroup(
                name: "Status",
                subcommands: [StatusCommand.self, ListCommand.self, WatchCommand.self, HistoryCommand.self]
            ),
            CommandGroup(
                name: "Store",
                subcommands: [StoresCommand.self, DoctorCommand.self, SchemaCommand.self, BenchCommand.self]
            ),
        ]
    )

    /// Makes the command; for ArgumentParser.
    public init() {}

    /// Prints the help and fails: without a subcommand no command has run.
    ///
    /// - Throws: `ExitCode` 64.
    public func run() async throws {
        Console.write(Self.helpMessage(columns: TextWidth.columns(2)) + "\n", to: 2)
        throw ExitCode(DLockExit.usage)
    }

    /// The prefix of the argument parser's messages.
    public static var _errorPrefix: String { "dlock: " }

    /// Runs the command line of this process, and ends the process with its exit code.
    ///
    /// To be called first thing on the main thread: signals must be blocked before any other thread exists.
    public static func runAndExit() -> Never {
        dlock_arguments_hide_passwords()
        SignalSource.blockAll()
        if ProcessArguments().first == "hold" { forkAndHold() }
        dlock_process_leave_forked_thread(0) { _ in DLock.runCommandLine() }
        runCommandLine()
    }

    private static func runCommandLine() -> Never {
        runTasks { try await run(ProcessArguments()) }
    }

    /// Starts `dlock hold`, which has to fork before it has threads. Only the child, the ``Keeper``, runs Swift tasks.
    private static func forkAndHold() -> Never {
        let frontSocket: Int32
        do {
            frontSocket = try HoldFront.split()
        } catch {
            finish(with: error)
        }
        dlock_process_leave_forked_thread(frontSocket) { DLock.runKeeper(frontSocket: $0) }
        runKeeper(frontSocket: frontSocket)
    }

    private static func runKeeper(frontSocket: Int32) -> Never {
        runTasks {
            try await runWithoutParser(HoldCommand.self) {
                let arguments = try HoldArguments.read(ProcessArguments().dropFirst())
                let keeper = try Keeper(arguments, front: HoldFront(socket: frontSocket), signals: .started())
                return await keeper.run()
            }
        }
    }

    private static func runTasks(_ body: @escaping @Sendable () async throws -> Void) -> Never {
        dlock_executor_install()
        Task {
            do {
                try await body()
                Console.exit(0)
            } catch {
                finish(with: error)
            }
        }
        dlock_executor_run()
    }

    /// Runs a command line.
    @concurrent private static func run(_ arguments: some Collection<ByteString> & Sendable) async throws {
        if let verb = arguments.first.flatMap({ Invocation.Verb(rawValue: $0.text) }) {
            return try await runWithoutParser(verb == .run ? RunCommand.self : LeadCommand.self) {
                let invocation = try Invocation.read(arguments.dropFirst(), verb)
                try invocation.checkStore()
                let runner = try CommandRunner(invocation, signals: .started())
                return verb == .run ? await runner.run() : await runner.lead()
            }
        }
        if let descriptor = ReleaseCommand.descriptor(in: arguments) { return try ReleaseCommand.release(descriptor) }
        try checkCommand(arguments.prefix(mostArguments).map(\.text))
        // The parser is slow with many arguments, and needs only a few to report that there are too many.
        if arguments.first == "status", arguments.contains(where: { $0 == "prometheus" || $0 == "--format=prometheus" })
        {
            return try await runStatus(arguments.map { ForeignText.encode($0.bytes) })
        }
        let takesMany = ["release", "renew", "check", "acquire"].contains(arguments.first?.text)
        let count = takesMany ? arguments.count : mostArguments
        try await run(arguments.prefix(count).map { ForeignText.encode($0.bytes) })
    }

    /// Runs `dlock status` for a list of names. The parser takes quadratic time, so it sees only the first names.
    private static func runStatus(_ arguments: [String]) async throws {
        var parsed = Array(arguments.prefix(mostArguments))
        var names: [String] = []
        for (former, word) in zip(arguments, arguments.dropFirst()).dropFirst(mostArguments - 1) {
            // The word after an option may be its value.
            if word.hasPrefix("-") || former.hasPrefix("-") { parsed.append(word) } else { names.append(word) }
        }
        guard !names.isEmpty, var status = try parseAsRoot(parsed) as? StatusCommand else {
            return try await run(parsed)
        }
        do {
            try NameArgument.check(names)
        } catch let error as ValidationError {
            throw UsageError(message: error.message, command: StatusCommand.self)
        }
        status.more += names
        try await status.run()
    }

    /// Runs a command that reads its own options, and ends the process. Returns only after the help or the version.
    private static func runWithoutParser(
        _ command: any ParsableCommand.Type,
        _ body: () async throws -> ChildExit
    ) async throws {
        dlock_process_share_heap()
        do {
            try await body().endThisProcess()
        } catch let option as ParserOption {
            try await run([command.configuration.commandName ?? "", option.text])
        } catch let error as ValidationError {
            throw UsageError(message: error.message, command: command)
        }
    }

    @concurrent private static func run(_ arguments: [String]) async throws {
        var command = try parseAsRoot(arguments)
        if var command = command as? any AsyncParsableCommand {
            try await command.run()
        } else {
            try command.run()
        }
    }

    /// Prints the message of an error, if it has one, and ends the process with its exit code.
    private static func finish(with error: any Error) -> Never {
        var words: [String] { ProcessArguments().prefix(mostArguments).map(\.text) }
        if let error = error as? UsageError {
            UsageError(message: masking(words, in: error.message), command: error.command).report()
            Console.exit(DLockExit.usage)
        }
        // It has no message, and the parser would write the whole help to find that out.
        if let code = error as? ExitCode { Console.exit(code.rawValue) }
        if let error = error as? any ExitingError {
            Console.error(error.description)
            Console.exit(error.exitCode)
        }
        let code = exitCode(for: error)
        let text = fullMessage(for: error, columns: TextWidth.columns(code.isSuccess ? 1 : 2))
        if !text.isEmpty {
            if code.isSuccess {
                Console.line(text)
            } else {
                Console.write(explain(text, message: message(for: error), words: words) + "\n", to: 2)
            }
        }
        Console.exit(code.rawValue)
    }

    /// More arguments than a command takes that has no list of locks or leases.
    private static let mostArguments = 64
}
