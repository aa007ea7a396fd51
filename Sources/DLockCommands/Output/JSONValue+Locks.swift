import DistributedLocks

/// The JSON that the commands print with `--json`: the state of locks, leases, histories and jobs. A member whose value
/// is `nil` is left out, and ages are counted up to `now`.
extension JSONValue {
    /// The state of one lock. `lastRun` and `lastFailure` are those of a job under it, and `sequence` is the highest
    /// `--sequence` that has started; the caller passes them if it has read them.
    init(
        _ status: LockStatus,
        now: UnixTime,
        lastRun: OnceRun? = nil,
        lastFailure: HoldRecord? = nil,
        sequence: UInt64? = nil
    ) {
        self = .object([
            "name": .string(status.name.text),
            "name_bytes": JSONValue(bytesOf: status.name),
            "held": .boolean(!status.holders.isEmpty),
            "holders": .array(status.holders.map { JSONValue($0, now: now) }),
            "waiters": .array(status.waiters.map { JSONValue($0, now: now) }),
            "server": status.server.map(JSONValue.string),
            "last_run": lastRun.map { JSONValue($0) },
            "last_failure": lastFailure.map { JSONValue($0) },
            "sequence": sequence.map(JSONValue.unsigned),
        ])
    }

    /// A holder or a waiter, with what it has requested. `owner` is the random ID of that request, and `token` its
    /// fencing token.
    init(_ participant: LockStatus.Participant, now: UnixTime) {
        let permits: Int? = if case .permit(let limit) = participant.mode { limit } else { nil }
        let claim = Self.members([
            "mode": .string(participant.mode.kind.rawValue),
            "permits": permits.map { .integer(Int64($0)) },
            "resource": participant.resource.map(JSONValue.string),
            "wanted_count": participant.wantedCount.map { .integer(Int64($0)) },
            "wanted_resources": participant.wantedResources.map { .array($0.map(JSONValue.string)) },
            "goes_next": participant.holder.goesNext ? .boolean(true) : nil,
            "paused": participant.holder.isPaused ? .boolean(true) : nil,
            "owner": participant.owner.map { .string($0.description) },
            "token": participant.token.map { .unsigned($0.rawValue) },
            "remaining_seconds": participant.remaining.map(Self.seconds),
        ])
        self = .object(Self.members(of: participant.holder, now: now) + claim)
    }

    /// The holders that a forced release has removed.
    init(released holders: [Holder], of name: LockName, now: UnixTime) {
        self = .object([
            "name": .string(name.text),
            "name_bytes": JSONValue(bytesOf: name),
            "released": .array(holders.map { .object(Self.members(of: $0, now: now)) }),
        ])
    }

    /// A lease from `dlock acquire`.
    init(_ shown: ShownLease, remaining: Duration) {
        let lease = shown.lease
        self = .object([
            "name": .string(shown.name.text),
            "name_bytes": JSONValue(bytesOf: shown.name),
            "resource": shown.resource.map(JSONValue.string),
            "lease": .string(shown.text),
            "token": .unsigned(lease.fencingToken.rawValue),
            "mode": .string(lease.mode.kind.rawValue),
            "ttl_seconds": Self.seconds(lease.ttl),
            "remaining_seconds": Self.seconds(remaining),
        ])
    }

    /// An entry of the history: one attempt of a job, or one run with `--record`.
    init(_ record: HoldRecord) {
        let (state, code): (String, Int32?) =
            switch record.outcome {
            case .running: ("running", nil)
            case .ended(let code): ("ended", code)
            case .lost: ("lost", nil)
            case .heldTooLong: ("held_too_long", nil)
            case .interrupted: ("interrupted", nil)
            }
        let members = Self.members([
            "resource": record.resource.map(JSONValue.string),
            "slot": record.slot.map(JSONValue.string),
            "token": .unsigned(record.token.rawValue),
            "waiting_seconds": record.waited.map(Self.seconds),
            "began": .string(record.began.description),
            "duration_seconds": record.duration.map(Self.seconds),
            "state": .string(state),
            "exit_code": code.map { .integer(Int64($0)) },
            "replaced": record.wasReplaced ? .boolean(true) : nil,
        ])
        self = .object(Self.process(of: record.holder) + members)
    }

    /// The bytes of a name in hexadecimal; `nil` if the name is valid text, so that `name` already shows it exactly.
    init?(bytesOf name: LockName) {
        guard !name.isText else { return nil }
        self = .string(name.bytes.map { $0.hexadecimal(digits: 2) }.joined())
    }

    /// The last run of a run-once job. Its slot is the name or period for which the job runs once, and a period is
    /// named by its start. The state is unknown if an earlier version of dlock has recorded the run.
    init(_ run: OnceRun) {
        let state =
            run.isUnderWay ? "running" : run.end != nil ? "ended" : run.isInterrupted ? "interrupted" : "unknown"
        let members = Self.members([
            "slot": .string(run.slot.description),
            "began": .string(run.began.description),
            "state": .string(state),
            "failed": .boolean(run.hasFailed),
            "ended": run.end.map { .string($0.time.description) },
            "exit_code": run.end.map { .integer(Int64($0.code)) },
        ])
        self = .object(members + Self.process(of: run.holder))
    }

    /// `since` is the former name of the time at which the holder got the lock, or the waiter joined the queue.
    private static func members(of holder: Holder, now: UnixTime) -> [Member] {
        let times = members([
            "held_since": holder.heldSince.map { .string($0.description) },
            "held_seconds": holder.timeHeld(at: now).map(seconds),
            "waiting_since": holder.waitingSince.map { .string($0.description) },
            "waiting_seconds": holder.timeWaited(at: now).map(seconds),
            "since": (holder.heldSince ?? holder.waitingSince).map { .string($0.description) },
        ])
        return process(of: holder) + times
    }

    private static func process(of holder: Holder) -> [Member] {
        members([
            "host": holder.host.map(JSONValue.string),
            "pid": holder.processID.map { .integer(Int64($0)) },
            "user": holder.user.map(JSONValue.string),
            "label": holder.label.map(JSONValue.string),
            "sequence": holder.sequence.map(JSONValue.unsigned),
            "hold": holder.holdMark.map { _ in .boolean(true) },
            "guarded_by": holder.guardedBy.map { .integer(Int64($0)) },
        ])
    }

    /// A duration in seconds, to the millisecond.
    private static func seconds(_ duration: Duration) -> JSONValue {
        .number((duration.seconds * 1_000).rounded() / 1_000)
    }
}
