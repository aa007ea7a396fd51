import DistributedLocks
import NetworkSupport

/// Waits until the replicas and the disk have the writes of one connection. The connection also proves that the server
/// has not restarted since the writes.
struct StorageWait {
    /// An append-only file is synced once a second.
    private static let syncTimeout = Duration.seconds(2)
    /// Enough for the largest snapshot, one before it, and the rest in between.
    private static let snapshotTimeout = Duration.seconds(60)
    private static let snapshotPolls = PollInterval(.milliseconds(10) ... .milliseconds(50))

    let calls: ScriptCalls
    let connection: RedisConnection
    let tasks: BackgroundTasks

    /// Other requests wait behind a blocking command, and must not time out.
    private var longestBlock: Duration { calls.configuration.requestTimeout / 2 }

    /// - Throws: ``UnconfirmedWrite``, ``UnkeptWrite``, and the errors of ``ScriptCalls``.
    func run(_ plan: KeepingPlan) async throws {
        if plan.replicas > 0 { try await awaitReplicas(plan) }
        if plan.disk == .syncedLater { try await awaitSync() }
        if plan.disk == .snapshot { try await awaitSnapshot() }
    }

    private func awaitReplicas(_ plan: KeepingPlan) async throws {
        let timeout = min(calls.configuration.replicaTimeout, longestBlock)
        let confirmed: Int
        do {
            confirmed = try await calls.wait(for: plan.replicas, timeout: timeout, on: connection)
        } catch let error as RESPError where error.isAboutMissingCommand && calls.configuration.requiredReplicas == 0 {
            // A service without `WAIT` decides by itself when its replicas have a write.
            guard plan.disk == .none else { return }
            throw UnkeptWrite(cause: "it has no disk, and does not offer WAIT", remedy: "turn on persistence")
        } catch let error as RESPError where error.code == "NOPERM" {
            throw UnkeptWrite(cause: "the user may not wait for its replicas", remedy: "give the user +wait")
        }
        guard confirmed < plan.replicas else { return }
        throw UnconfirmedWrite(
            "\(confirmed) of \(plan.replicas) replicas confirmed the write within \(timeout.shortText); "
                + "repair or remove the others, or accept its loss with durability=off in the URL"
        )
    }

    private func awaitSync() async throws {
        let timeout = min(Self.syncTimeout, longestBlock)
        let command = RedisCommand("WAITAOF", "1", "0", "\(max(1, timeout.milliseconds))")
        let reply = try await calls.replies(to: [command], on: connection)[0]
        if case .error(let error) = reply {
            // The file has the write, as before Redis 7.2: only a power failure within a second can lose it.
            guard error.code == "NOPERM" || error.isAboutMissingCommand else { throw error }
            return
        }
        guard reply.elements?.first?.number != 1 else { return }
        throw UnconfirmedWrite(
            "the append-only file was not synced within \(timeout.shortText); "
                + "check the disk and appendfsync, or accept the loss of the write with durability=off in the URL"
        )
    }

    private func awaitSnapshot() async throws {
        let end = calls.clock.now.advanced(by: Self.snapshotTimeout)
        var (wait, polls) = (SnapshotWait(), Self.snapshotPolls)
        while calls.clock.now < end {
            let replies = try await calls.replies(to: SnapshotWait.Status.commands, on: connection)
            guard let status = SnapshotWait.Status(replies) else { throw calls.malformedReply(to: "INFO") }
            switch wait.next(status) {
            case .done: return
            case .fail:
                throw UnkeptWrite(
                    cause: "its snapshots fail",
                    remedy: "repair its disk or memory, and then release a lock that dlock status still shows"
                )
            // A refusal may mean that another client was faster. The next status shows that.
            case .start: _ = try await calls.replies(to: [RedisCommand("BGSAVE")], on: connection)
            case .wait: break
            }
            guard await tasks.pause(for: polls.next(), on: calls.clock) else { throw RequestFailure.closed }
        }
        let cause = "no snapshot has ended within \(Self.snapshotTimeout.shortText)"
        throw UnkeptWrite(cause: cause, remedy: "set appendonly yes")
    }
}
