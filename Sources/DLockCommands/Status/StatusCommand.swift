import ArgumentParser
import DistributedLocks

/// `dlock status`.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show who holds a lock, and who waits for it.",
        usage: """
            dlock status [<options>] <name>
            dlock status --format prometheus <name> ...
            """,
        discussion: """
            Example:
              dlock status backup

            The exit code is 0 whether the lock is held or free. In a script, 'dlock wait -n backup' exits with 75 if \
            it is held.

            These lines at the beginning of a script run all of it under a lock:
              dlock status --inside -x backup ||
                exec dlock run -n backup -- sh "$0" "$@"

            Write the script's own shell for sh. A password must come from ?password-file= or ?password-env=.
            """
    )

    @OptionGroup var store: StoreOptions
    @OptionGroup var lock: NameArgument
    /// As ``ForeignText``.
    @Argument(help: "More names, with --format prometheus.")
    var more: [String] = []
    @OptionGroup var output: FormatOptions
    @Flag(help: "Print nothing. Exit with 0 if a holder has the host name of this machine, and else with 1.")
    var heldHere = false
    @Flag(
        help:
            "Print nothing. Exit with 0 if this command runs under a 'dlock run' that still holds the lock, and else with 1."
    )
    var inside = false
    @Flag(name: [.customShort("x"), .long], help: "With --inside: count only an exclusive lock.")
    var exclusive = false

    func validate() throws {
        let checks = (inside ? ["--inside"] : []) + (heldHere ? ["--held-here"] : [])
        guard checks.count <= 1 else { throw ValidationError("--inside and --held-here contradict each other") }
        if let check = checks.first, let format = output.given {
            throw ValidationError("\(check) and \(format) contradict each other: \(check) prints nothing")
        }
        if exclusive, !inside { throw ValidationError("--exclusive needs --inside") }
        try NameArgument.check(more)
    }

    func run() async throws {
        // Not in `validate`: the parser reports a misspelt option, which may look like a name, only after that.
        if let word = more.first, output.format != .prometheus {
            let advice = word.contains("/") ? "a store is named with --store" : "several names need --format prometheus"
            throw UsageError(message: "unexpected argument '\(printable(word))'; \(advice)", command: Self.self)
        }
        try SignalSource.obeyDefaults()
        if inside { return try await checkInside() }
        let service = try store.openForLooking()
        if output.format == .prometheus {
            let text = try await service.prometheusText(of: ([lock.name] + more).map(NameArgument.lockName))
            await service.close()
            return Console.output(text)
        }
        let name = try lock.lockName
        if heldHere {
            let claims = try await service.claims(on: name)
            await service.close()
            throw claims.isHeldHere ? ExitCode.success : ExitCode(DLockExit.notHeld)
        }
        // The notes are read beside the status. Their errors are shown only if that succeeds.
        let runRead = Task { try await service.lock(name).lastRun() }
        let sequenceRead = Task { try await service.lock(name).highestSequence() }
        let failureRead = Task { try await service.lock(name).lastFailure() }
        let status = try await service.status(of: name)
        let run = lastRun(from: await runRead.result)
        let sequence = value(of: "the sequence number", from: await sequenceRead.result)
        let failure = value(of: "the history", from: await failureRead.result)
        await service.close()
        let now = WallClock.system.now
        if output.format == .json {
            Console.line(JSONValue(status, now: now, lastRun: run, lastFailure: failure, sequence: sequence).document)
        } else {
            let text = StatusText(style: Style(forTerminal: Console.outputIsTerminal), now: now)
            (text.lines(status) + (run.map { [text.line($0)] } ?? [])).forEach(Console.line)
            // The line of the last run may have said it already.
            if let failure, run?.hasFailed != true || run?.slotText != failure.slot {
                Console.line(text.line(failure: failure))
            }
            if let sequence { Console.line(text.line(sequence: sequence)) }
        }
    }

    /// The last run of work that runs once in a slot; `nil` if there is none, or if it cannot be read.
    private func lastRun(from read: Result<OnceRun?, any Error>) -> OnceRun? {
        do {
            return try read.get()
        } catch LockError.unsupported {
            return nil
        } catch {
            Console.error("cannot read the last run: \(error)")
            return nil
        }
    }

    private func value<Value>(of note: String, from read: Result<Value?, any Error>) -> Value? {
        do {
            return try read.get()
        } catch LockError.unsupported, LockError.invalid, LockError.denied {
            // It has a longer name, which the user of a plain lock need not be able to use.
            return nil
        } catch {
            Console.error("cannot read \(note): \(error)")
            return nil
        }
    }

    /// Asks the store whether a `dlock run` around this process, which its variables name, still holds the lock.
    ///
    /// - Throws: `ExitCode` if not.
    private func checkInside() async throws {
        let name = try lock.lockName
        let outer = SurroundingHolds(.inherited).locks(in: try store.choice.store.url).filter { $0.name == name }
        guard !outer.isEmpty else { throw ExitCode(DLockExit.notHeld) }
        let service = try store.openForLooking()
        let outages = service.outages
        let status = try await outages.retrying(name, outages.requestLimit) { _ in try await service.claims(on: name) }
        await service.close()
        guard status.isHeld(by: outer, exclusively: exclusive) else { throw ExitCode(DLockExit.notHeld) }
    }
}
