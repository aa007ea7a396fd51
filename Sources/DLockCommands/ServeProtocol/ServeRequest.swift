import DistributedLocks

/// One line of JSON to `dlock serve` from its "owner", the process for which it holds locks.
///
/// The owner chooses an `id` for each request that it opens, and the event `ended` closes that id. Parsing never
/// throws: a malformed line, or one with an unknown field, becomes `bad`.
enum ServeRequest: Sendable {
    case acquire(id: Int64, ServeAcquireRequest)
    /// Acquires the lock of a job, unless the job has already run for this period or name.
    case once(id: Int64, OnceRequest)
    /// Campaigns for one term of leadership.
    case lead(id: Int64, ExclusiveRequest)
    case status(id: Int64, LockName)
    case history(id: Int64, LockName)
    case connect(id: Int64, timeout: Duration?)
    /// Ends the open request `id`, whether it waits or holds. For `once`, the outcome says how the job went.
    case release(id: Int64, RunOutcome?)
    case simulate(id: Int64, SimulationRequest)
    /// A reading of the owner's clock, in seconds. Deadlines are reported on that clock.
    case clock(Double)
    /// `id` is that of a bad request that would have been opened, if it has a readable one.
    case bad(id: Int64?, message: String)

    /// The values of the field `op`.
    enum Operation: String, CaseIterable {
        case acquire, release, clock, once, lead, status, connect, history, simulate
    }

    /// Whether opening the request reads the system's time zone database, which can block.
    var readsTimeZone: Bool {
        guard case .once(_, let once) = self, case .calendar(_, let zone) = once.slots else { return false }
        return zone != "UTC"
    }

    /// `nil` for an empty line.
    init?(_ line: LineSplitter.Line) {
        guard case .complete(let bytes) = line else {
            self = .bad(id: nil, message: "a request has at most \(ServeLimits.lineBytes) bytes")
            return
        }
        if bytes.allSatisfy(JSONReader.isSpace) { return nil }
        var id: Int64?
        do {
            var fields = try RequestFields(bytes)
            let operation = try Self.readOperation(&fields)
            let request = try Self.read(operation, &fields, opening: &id)
            try fields.refuseOthers()
            self = request
        } catch {
            self = .bad(id: id, message: error.description)
        }
    }

    private static func readOperation(_ fields: inout RequestFields) throws(LockError) -> Operation {
        if let word = try fields.string("op"), let operation = Operation(rawValue: word) { return operation }
        let words = Operation.allCases.map(\.rawValue).joined(separator: ", ")
        throw .invalid("\"op\" must be one of \(words)")
    }

    /// Sets `openedID` before it reads other fields, so that a bad request still gets its `ended`.
    private static func read(
        _ operation: Operation,
        _ fields: inout RequestFields,
        opening openedID: inout Int64?
    ) throws(LockError) -> Self {
        func open() throws(LockError) -> Int64 {
            let id = try fields.id()
            openedID = id
            return id
        }
        switch operation {
        case .acquire: return try .acquire(id: open(), ServeAcquireRequest(&fields))
        case .once: return try .once(id: open(), OnceRequest(&fields))
        case .lead: return try .lead(id: open(), ExclusiveRequest(&fields))
        case .status: return try .status(id: open(), fields.singleName())
        case .history: return try .history(id: open(), fields.singleName())
        case .connect: return try .connect(id: open(), timeout: fields.duration("timeout_seconds"))
        case .release: return try .release(id: fields.id(), fields.outcome())
        case .simulate: return try .simulate(id: open(), SimulationRequest(&fields))
        case .clock: return try .clock(fields.clock())
        }
    }
}
