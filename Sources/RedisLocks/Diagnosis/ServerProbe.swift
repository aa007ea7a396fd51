import DistributedLocks
import NetworkSupport

/// Sends the commands of a diagnosis to one Redis server, over one connection. The server's refusal of a command is
/// returned as a reply, not thrown, so that the diagnosis can report it.
struct ServerProbe: Sendable {
    private let connection: RedisConnection
    private let checkup: Checkup
    private let timeout: Duration

    init(_ connection: RedisConnection, _ diagnosis: RedisDiagnosis) {
        self.connection = connection
        checkup = diagnosis.checkup
        timeout = diagnosis.configuration.requestTimeout
    }

    var name: ServerName? { connection.server }

    /// Which of the addresses that the server announces can be used.
    var announcements: AnnouncementRule { connection.announcements }

    /// Sends commands in one write, and returns a reply for each. Refusals are among the replies.
    func ask(_ commands: [RedisCommand]) async throws -> [RESPValue] { try await exchange(commands).replies }

    /// What the server shows of itself to this user.
    func facts() async throws -> ServerFacts {
        let (hello, replies) = try await exchange(ServerFacts.commands)
        return ServerFacts(hello: hello, replies)
    }

    /// Compares the clock of the server with that of this machine.
    func clock() async throws -> Finding {
        let asked = checkup.wallClock.now
        let parts = try await ask([RedisCommand("TIME")])[0].elements?.compactMap(\.number) ?? []
        // TIME gives seconds and microseconds. The bound keeps the sum below from overflowing.
        guard parts.count == 2, parts.allSatisfy({ (0..<1 << 40).contains($0) }) else {
            return Finding.Check.clock.unseen("the server does not report its time", remedy: "Give the user +time.")
        }
        let time = UnixTime(microseconds: parts[0] * 1_000_000 + parts[1])
        return .clock(time, asked: asked, answered: checkup.wallClock.now)
    }

    /// `HELLO` goes first: every user may send it, and after a refusal of the first command no reply is read.
    private func exchange(_ commands: [RedisCommand]) async throws -> (hello: RESPValue, replies: [RESPValue]) {
        let now = checkup.clock.now
        let all = [RedisCommand("HELLO", "3")] + commands
        let replies = try await connection.replies(to: all, at: now, until: now.advanced(by: timeout))
        if case .error(let error) = replies[0] { throw error }
        return (replies[0], Array(replies.dropFirst()))
    }
}
