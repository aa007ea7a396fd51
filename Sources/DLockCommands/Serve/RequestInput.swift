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

    /// Returns when the input has closed or the owner has died. `greet` is called before the first read.
    ///
    /// - Throws: ``ChildLaunchError`` if the system has no thread left. That happens before `greet`, so no lock is held.
    func read(on loop: (any EventLoopAccess)?, after greet: @escaping @Sendable () -> Void) async throws {
        if let loop, owner.hasInputForEventLoop {
            // The thread outlives an input that closes first. The process exits soon after that.
            let death = try startThread { [owner] in owner.awaitDeath() }
            greet()
            await alternate(with: loop, until: death)
            // This reads what a dead owner has left, or all further input if the loop could not read.
            await BlockingThread.perform { [self] in readToEnd() }
        } else {
            let end = try startThread { [self] in
                greet()
                readToEnd()
            }
            try await end.value()
        }
    }

    /// The latch opens when `work` has returned.
    private func startThread(_ work: @escaping @Sendable () -> Void) throws -> Latch<Void> {
        let end = Latch<Void>()
        let error = BlockingThread.start {
            work()
            end.open(())
        }
        guard error == 0 else { throw ChildLaunchError.thread(errno: error) }
        return end
    }

    private func readToEnd() {
        owner.readInput(pausingWhile: isPaused) { bytes in
            lines.withLock { $0.receiveAll(adding: bytes, receive) }
        }
        // A last `release` can have the outcome of a job. No new request is opened, since nobody would do its work: a
        // job would only use up its slot.
        owner.readRest { bytes in
            lines.withLock { lines in
                lines.receiveAll(adding: bytes) { request in
                    if case .release = request { receive(request) }
                }
            }
        }
    }

    private func alternate(with loop: any EventLoopAccess, until death: Latch<Void>) async {
        let reading = Task { await alternate(with: loop) }
        let cancelling = Task {
            try await death.value()
            reading.cancel()
        }
        await reading.value
        cancelling.cancel()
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
