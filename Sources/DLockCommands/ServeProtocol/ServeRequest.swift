import DistributedLocks

/// One line from the owner of `dlock serve`.
enum ServeRequest: Sendable {
    case acquire(id: Int64, AcquireRequest)
    case release(id: Int64)
    case clock(Double)
    /// `id` is that of a bad `acquire`, if it has a readable one.
    case bad(id: Int64?, message: String)

    /// `nil` for an empty line.
    init?(_ line: LineSplitter.Line) {
        guard case .complete(let bytes) = line else {
            self = .bad(id: nil, message: "a request has at most \(ServeLimits.lineBytes) bytes")
            return
        }
        if bytes.allSatisfy(" \t\r".utf8.contains) { return nil }
        do {
            self = try Self(object: bytes)
        } catch {
            self = .bad(id: nil, message: error.description)
        }
    }

    private init(object: [UInt8]) throws(LockError) {
        var fields = try RequestFields(object)
        switch try fields.string("op") {
        case "acquire":
            let id = try fields.id()
            do {
                self = .acquire(id: id, try AcquireRequest(&fields))
            } catch {
                self = .bad(id: id, message: error.description)
            }
        case "release":
            self = .release(id: try fields.id())
            try fields.refuseOthers()
        case "clock":
            self = .clock(try fields.clock())
            try fields.refuseOthers()
        default:
            throw LockError.invalid("\"op\" must be acquire, release or clock")
        }
    }
}
