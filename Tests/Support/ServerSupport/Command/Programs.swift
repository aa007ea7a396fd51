import SystemCLibrary
import TestSupport

@testable import DLockCommands

/// The result of another program.
struct ProgramResult: Sendable {
    /// The exit code, or 128 plus the number of the signal that killed the program.
    let exitCode: Int32
    let output: String
}

/// Runs a program to its end, in a process group of its own and with default signal actions.
///
/// - Parameters:
///   - arguments: The program, which is looked for in `PATH`, and its arguments.
///   - onStart: Called with the number of the process once it runs.
/// - Returns: How it ended, and what it wrote to its standard output.
/// - Throws: If there is no `sh`, or if the test is cancelled.
func runProgram(_ arguments: [String], onStart: (Int32) async -> Void = { _ in }) async throws -> ProgramResult {
    let scratch = TemporaryFolder()
    let (events, mailbox) = AsyncStream.makeStream(of: ChildEvent.self)
    let child = try await ChildProcess.launch(
        ["sh", "-c", "exec \"$@\" > \"$0\"", ByteString(scratch.file("output"))] + arguments.map { ByteString($0) },
        environment: .inherited,
        terminal: nil
    ) { event in
        mailbox.yield(event)
    }
    await onStart(child.identifier)
    for await case .ended(let exit) in events {
        child.reap()
        child.dismissGuard()
        return ProgramResult(exitCode: exit.exitCode, output: scratch.text("output"))
    }
    // The test has run out of time.
    child.send(SIGKILL)
    throw CancellationError()
}

/// Runs a command as a child of the test process, without a terminal.
func supervise(
    _ command: [ByteString],
    environment: ChildEnvironment = ["PATH": "/usr/bin:/bin"],
    signals: SignalSource = SignalSource(),
    orders: AsyncStream<ChildOrder> = AsyncStream { _ in },
    mayContinue: Bool = true
) async throws -> ChildExit {
    let supervisor = ChildSupervisor(command: command, environment: environment, signals: signals, terminal: nil)
    return try await supervisor.run(orders: orders) { mayContinue }
}
