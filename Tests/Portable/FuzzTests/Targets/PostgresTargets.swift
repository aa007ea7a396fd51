import DistributedLocks
import NIOCore
import NetworkSupport

@testable import PostgresLocks

extension FuzzTarget {
    /// The bytes of a PostgreSQL server: the same messages however they are split, and none of them harms a reader.
    static let postgres = FuzzTarget(name: "postgres") { bytes in
        var input = Input(bytes)
        let seed = input.choice()
        let whole = decode([input.bytes])
        try require(decode(input.portions(seed)) == whole, "portions are read as the whole is")
        var (login, replies) = (Login(.usual, isLocal: true, nonce: "n") { "password" }, ReplyAssembler())
        for case let message? in whole {
            _ = try? login.received(message)
            _ = try? replies.received(message)
            guard case .error(let error) = message else { continue }
            try require(!error.reason().unicodeScalars.contains(where: isControl), "an error is printable")
            try require(LockError(error, store: "").cause == .server(code: error.code), "an error has its own code")
        }
    }

    /// Answers and notifications: a time in them can be added to the present.
    static let postgresAnswers = FuzzTarget(name: "postgres-answers") { bytes in
        let line = Input(bytes).text[...]
        _ = try? Message(line)
        guard case .queued(_, _, let blocker, _) = try? Answer(line), let remaining = blocker.remaining else { return }
        let now = LeaseClock.Instant(offset: .seconds(1))
        try require(now.advanced(by: remaining) >= now, "the next check is not in the past")
    }

    /// The messages, and `nil` for a violation.
    private static func decode(_ portions: [ArraySlice<UInt8>]) -> [BackendMessage?] {
        var (decoder, messages) = (BackendDecoder(), [BackendMessage?]())
        do {
            for portion in portions {
                decoder.append(ByteBuffer(bytes: portion))
                while let message = try decoder.next() { messages.append(message) }
            }
            return messages
        } catch {
            return messages + [nil]
        }
    }
}
