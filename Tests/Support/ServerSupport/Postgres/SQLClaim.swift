import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

/// A claim that is made in plain SQL. It stands for an older client, since today's cannot use an older schema.
struct SQLClaim: Sendable {
    let name: String
    let database: SQLConnection
    private let owner = OwnerID(from: .system)

    init(_ name: String, on database: SQLConnection) {
        self.name = name
        self.database = database
    }

    /// Acquires the lock or joins its queue, or repeats that. Returns the token; `nil` while it waits.
    func request(ttl: Duration = longLease) async throws -> Int64? {
        let answer = try await call("acquire", #","wait":true,"ms":\#(ttl.milliseconds)"#)
        return answer.first == "granted" ? Int64(answer[1]) : nil
    }

    /// Waits for the lock, and returns its token.
    @discardableResult
    func acquire(ttl: Duration = longLease) async throws -> Int64 {
        var token: Int64?
        try await waitUntil("the lock \(name)") {
            token = try await request(ttl: ttl)
            return token != nil
        }
        return try #require(token)
    }

    /// Returns whether it has held the lock.
    @discardableResult
    func release() async throws -> Bool { try await call("release").first == "released" }

    /// Releases all holders by force.
    func force() async throws {
        try await database.run(#"CALL dlock.run('[{"op":"force","name":"\#(name)"}]')"#)
    }

    private func call(_ operation: String, _ fields: String = "") async throws -> [Substring] {
        let request = #"{"op":"\#(operation)","name":"\#(name)","owner":"\#(owner)"\#(fields)}"#
        return try await database.run("CALL dlock.run('[\(request)]')")[0].split(whereSeparator: \.isWhitespace)
    }
}
