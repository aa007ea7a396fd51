import DistributedLocks

/// An `acquire` line that a client has sent to `dlock serve`, parsed into the ``Request`` that the command line uses
/// too. This type refuses fields that contradict each other; the library checks what depends on the store.
///
/// It is a class, since each copy of a ``Request`` costs hundreds of instructions.
final class ServeAcquireRequest: Sendable {
    let request: Request
    /// How long the locks may be held, even if the client never releases them.
    let holdAtMost: Duration?
    /// The client's clock when it wrote the line, in seconds. Deadlines are reported on that clock.
    let clock: Double

    init(_ fields: inout RequestFields) throws(LockError) {
        let names = try fields.names()
        var request = Request(name: names[0])
        if names.count > 1 { request.also = Array(names.dropFirst()) }
        request.wait = try fields.duration("timeout_seconds")
        request.ttl = try fields.positiveDuration("ttl_seconds")
        request.shared = try fields.flag("shared") ?? false
        request.permits = try fields.count("permits")
        request.label = try fields.string("label")
        request.pool = try Self.readPool(&fields)
        holdAtMost = try fields.positiveDuration("hold_at_most_seconds")
        clock = try fields.clock()
        self.request = request
        try validate()
    }

    /// Reads a request for `count` of the resources in `one_of`, such as GPUs. `pick` chooses among the free ones.
    private static func readPool(_ fields: inout RequestFields) throws(LockError) -> PoolArguments {
        let count = try fields.count("count")
        let pickName = try fields.string("pick")
        guard let resources = try fields.strings("one_of") else {
            guard count == nil, pickName == nil else { throw .invalid(#""count" and "pick" need "one_of""#) }
            return PoolArguments()
        }
        guard !resources.isEmpty else { throw .invalid(#""one_of" needs at least one resource"#) }
        guard let pick = ResourcePick(rawValue: pickName ?? "first") else {
            throw .invalid(#""pick" must be first or random"#)
        }
        return PoolArguments(resources: resources, count: count, pick: pick)
    }

    private func validate() throws(LockError) {
        let isSharedSemaphore = request.shared && request.permits != nil
        let isSharedPool = request.pool.isGiven && !request.isExclusive
        if isSharedSemaphore || isSharedPool {
            throw .invalid(#""shared", "permits" and "one_of" exclude each other"#)
        }
        if request.pool.isGiven, !request.also.isEmpty { throw .invalid("a pool has exactly one name") }
    }
}
