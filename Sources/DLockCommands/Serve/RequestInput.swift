import DistributedLocks
import Synchronization
import SystemCLibrary

/// Reads the requests of `dlock serve` from its "owner", until the input has closed or the owner has died.
///
/// If the store has an event loop, that loop reads, so that a request needs no thread switch. The loop also renews the
/// leases, so it stops reading at anything that could take long (see ``RequestLines``), and while the owner is behind
/// with its events. A thread deals with that, and the loop then reads on. So only one of them has the input at a time,
/// and the lines keep their order.
final class RequestInput: Sendable {
    private let owner: ServeOwner
    private let isPaused: @Sendable () -> Bool
    private let receive: @Sendable (ServeRequest) -> Void
    private let lines = Mutex(RequestLines())

    /// `isPaused` applies back-pressure: while it is true, nothing is read. `receive` gets each line that is not blank,
    /// and a malformed one as `.bad`.
    init(
        from owner: ServeOwner,
        pausingWhile isPaused: @escaping @Sendable () -> Bool,
        receive: @escaping @Sendable (ServeRequest) -> Void
    ) {
        self.owner = owner
        self.isPaused = isPaused
        self.receive = receive
    }

    /// Returns when all lines that were written before the end have been received.
    ///
    /// - Throws: ``ChildLaunchError`` if the system has no thread left.
    func read(on loop: (any EventLoopAccess)?) async throws {
        if let loop, owner.hasInputForEventLoop { await readWhileOwnerLives(on: loop) }
        // After the loop, this reads what a dead owner has left, or all further input if the loop could not read.
        let ended = Latch<Void>()
        let error = BlockingThread.start { [self] in
            owner.readInput(pausingWhile: isPaused) { bytes in
                lines.withLock { $0.receiveAll(adding: bytes, receive) }
            }
            ended.open(())
        }
        guard error == 0 else { throw ChildLaunchError.thread(errno: error) }
        try await ended.value()
    }

    private func readWhileOwnerLives(on loop: any EventLoopAccess) async {
        let reading = Task { await alternate(with: loop) }
        // The thread outlives an input that closes first. The process exits soon after that.
        let error = BlockingThread.start { [owner] in
            owner.awaitDeath()
            reading.cancel()
        }
        if error != 0 { reading.cancel() }
        await reading.value
    }

    private func alternate(with loop: any EventLoopAccess) async {
        while !Task.isCancelled {
            let needsThread = Atomic(false)
            await loop.read(STDIN_FILENO) { [self] bytes in
                let isDone = lines.withLock { $0.receiveQuick(adding: bytes, receive) }
                if isDone, !isPaused() { return true }
                needsThread.store(true, ordering: .sequentiallyConsistent)
                return false
            }
            guard needsThread.load(ordering: .sequentiallyConsistent) else { return }
            guard await catchUpOnThread() else { return }
        }
    }

    /// Receives the lines that the loop has left, and waits out a pause. Returns `false` if that has ended with the
    /// input or the owner.
    private func catchUpOnThread() async -> Bool {
        let goesOn = Atomic(false)
        await BlockingThread.perform { [self] in
            lines.withLock { $0.receiveAll(adding: [], receive) }
            goesOn.store(owner.pause(while: isPaused), ordering: .sequentiallyConsistent)
        }
        return goesOn.load(ordering: .sequentiallyConsistent)
    }
}
