import DistributedLocks

/// The fields of a `simulate`, with which a client's test kit controls the store of `dlock serve --simulate`.
enum SimulationRequest: Equatable, Sendable {
    case setDate(UnixTime)
    case advanceDate(Duration)
    /// Another holder takes the lock.
    case busy(LockName)
    /// That holder releases it.
    case free(LockName)
    /// The client loses the lock.
    case lose(LockName)

    init(_ fields: inout RequestFields) throws(LockError) {
        switch try (fields.time("time_seconds"), fields.duration("advance_seconds"), fields.string("action")) {
        case (let time?, nil, nil): self = .setDate(time)
        case (nil, let step?, nil): self = .advanceDate(step)
        case (nil, nil, "busy"): self = .busy(try fields.singleName())
        case (nil, nil, "free"): self = .free(try fields.singleName())
        case (nil, nil, "lose"): self = .lose(try fields.singleName())
        default:
            throw .invalid(
                #"a simulation needs exactly one of "time_seconds", "advance_seconds" and "action" (busy, free or lose)"#
            )
        }
    }
}
