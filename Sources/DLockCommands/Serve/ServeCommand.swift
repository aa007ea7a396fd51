import ArgumentParser
import DistributedLocks
import Logging
import SystemCLibrary

/// `dlock serve`: holds locks for another process, its "owner", which sends requests as JSON lines and gets events
/// back. This file connects the input, the store and the output; ``ServeSession`` handles the requests.
///
/// The locks have to last as long as the owner's work, so a signal such as Ctrl-C must not end this command. `dlock`
/// holds those signals back until a ``SignalSource`` receives them, and this command starts none.
struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Hold locks for a program in another language.",
        usage: "dlock serve [<options>]",
        discussion: """
            Example:
              dlock serve --store local --label worker.py

            The clients for JavaScript and Python start this command. It reads requests from standard input and writes \
            events to standard output, one JSON object a line. It opens no port, and needs a named store. \
            docs/internals/serve.md has the protocol.

            It releases its locks and exits when its input closes (Ctrl-D) or its owner dies. It ignores INT, TERM, HUP, \
            QUIT and TSTP.
            """
    )

    /// The longest label, in bytes. Every store takes a label of this length.
    private static let labelLimit = 80

    @OptionGroup var store: StoreOptions

    @Option(help: ArgumentHelp("The process that owns the locks (default: the parent).", valueName: "pid"))
    var owner: Int32?

    @Option(help: ArgumentHelp("What 'dlock status' shows (default: the owner's program).", valueName: "text"))
    var label: String?

    @Flag(help: "Use an empty store in memory, which the test kits of the clients control.")
    var simulate = false

    func run() async throws {
        let output = EventOutput(to: STDOUT_FILENO)
        let warnings = ServeWarnings(to: output, asEvents: EnvironmentVariable.value(of: "DLOCK_SERVE_WARNINGS") == "1")
        defer { warnings.endEvents() }
        do {
            try await serve(to: output, warnings)
        } catch let error as any ExitingError {
            output.send(.error(ServeFailure(starting: error)))
            await output.flush(on: .continuous)
            throw ExitCode(error.exitCode)
        }
    }

    private func serve(to output: EventOutput, _ warnings: ServeWarnings) async throws {
        try SignalSource.checkPreparation()
        let owner = try ServeOwner(processID: owner)
        // Read while the owner lives.
        let endsContainer = owner.endsContainer
        let simulation = simulate ? ServeSimulation(clock: .continuous) : nil
        let (opened, advice) = try open(simulation, for: owner, warnings)
        let loop = opened.store.executor as? any EventLoopAccess
        let events = EventBatcher(on: loop) { output.send($0) }
        let session = ServeSession(
            opened.service,
            store: opened.store,
            simulation: simulation,
            warn: warnings.sendWithoutBlocking,
            send: { events.send($0.addingToDenial(advice)) }
        )
        let input = RequestInput(from: owner, pausingWhile: { output.isFull }, receive: session.receive)
        try await input.read(on: loop) {
            // `hello` must be the first event, so warnings are held back until it is sent.
            output.send(.hello)
            warnings.beginEvents()
        }
        warnings.endEvents()
        // Work of the container, such as a child process, can outlast its program by a moment.
        await session.close(defersReleases: endsContainer && !simulate)
        events.flush()
        await output.flush(on: opened.service.clock)
    }

    /// A program's locks are meant for all of its replicas, so it never gets the default folder unasked.
    private func namedStore() throws -> StoreChoice {
        do {
            let choice = try store.choice
            try choice.checkIsNamed(for: "a client")
            return choice
        } catch let error as UnnamedStoreError {
            throw LockError.invalid(error.messageForClients)
        }
    }

    /// Returns the store, and advice for the case that it denies access.
    private func open(_ simulation: ServeSimulation?, for owner: ServeOwner, _ warnings: ServeWarnings) throws
        -> (OpenedStore, advice: String?)
    {
        let label = label.map { ByteString(ForeignText.decode($0)).text } ?? owner.programName
        func configure(_ configuration: inout LockConfiguration) {
            configuration.holder.processID = owner.processID
            configuration.holder.label = label.isEmpty ? nil : label.cut(to: Self.labelLimit)
            configuration.onWarning = { warnings.sendWithoutBlocking($0.description) }
            configuration.onFailingRenewal = warnings.sendWithoutBlocking
        }
        if let simulation { return (simulation.open(configure), nil) }
        let choice = try namedStore()
        try choice.checkIsShared()
        let logger = Logger(label: "dlock") { _ in ConsoleLogHandler(write: warnings.send) }
        let opened = try store.openStore(choice, storeLogger: logger, configure)
        // File locks would end with this process if it were killed. A guard process keeps them for the owner.
        if let files = opened.store as? FileStore { owner.guardSessions(of: files) }
        return (opened, choice.passwordAdvice)
    }
}
