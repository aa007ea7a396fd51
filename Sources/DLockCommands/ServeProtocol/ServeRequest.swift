import DistributedLocks

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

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
            try Self.checkShape(of: bytes)
            self = try JSONDecoder().decode(Self.self, from: Data(bytes))
        } catch let error as LockError {
            self = .bad(id: nil, message: error.description)
        } catch {
            self = .bad(id: nil, message: "a request must be one JSON object on one line")
        }
    }

    /// The decoder is recursive, and threads have small stacks. It would also read a line with null bytes as UTF-16.
    private static func checkShape(of bytes: [UInt8]) throws(LockError) {
        guard !bytes.contains(0), String(validating: bytes, as: UTF8.self) != nil else {
            throw .invalid("a request must be JSON in UTF-8")
        }
        var depth = 0
        var isInString = false
        var rest = bytes.makeIterator()
        while let byte = rest.next() {
            switch (Unicode.Scalar(byte), isInString) {
            case ("\"", _): isInString.toggle()
            case ("\\", true): _ = rest.next()
            case ("[", false), ("{", false): depth += 1
            case ("]", false), ("}", false): depth -= 1
            default: break
            }
            if depth > ServeLimits.nesting { throw .invalid("a request has at most \(ServeLimits.nesting) levels") }
        }
    }
}

extension ServeRequest: Decodable {
    init(from decoder: any Decoder) throws {
        var fields = try RequestFields(from: decoder)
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
