import DistributedLocks
import NIOCore
import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

@Suite struct AnswerTests {
    static let owner = OwnerID(high: 1, low: 2)
    static let value = LockValue.held(by: owner, Holder(host: "h", label: "l"))
    private static let token = 1_700_000_000_000_001 as Int64

    /// What is in the way: a holder of ours, unless said otherwise.
    static func blocker(
        handsOver: Bool = true,
        remaining: Int64 = 1_500,
        _ kind: String = "string",
        _ texts: [String] = [value.text]
    ) -> [RESPValue] {
        [.integer(handsOver ? 1 : 0), .integer(remaining), .text(kind)] + texts.map { .text($0) }
    }

    private static func waiting(_ state: String, _ blocker: [RESPValue] = blocker()) -> [RESPValue] {
        [.text(state), .integer(2), .text("1700")] + blocker
    }

    @Test func `A grant is the token: a number if no other claim wants the lock`() throws {
        for (reply, isAlone) in [(RESPValue.text("\(Self.token)"), false), (.integer(Self.token), true)] {
            guard case .granted(let token, let isUncontended) = try #require(AcquireAnswer(reply)) else {
                Issue.record("\(reply)")
                return
            }
            #expect(token.rawValue == UInt64(Self.token) && isUncontended == isAlone)
        }
    }

    @Test(arguments: [0, 1, -1, 999_999_999_999_999, 9_007_199_254_740_993, Int64.max])
    func `A number that cannot be a token is none, in replies and messages`(_ number: Int64) {
        #expect(AcquireAnswer(.integer(number)) == nil && AcquireAnswer(.text("\(number)")) == nil)
        let message = "granted \(Self.owner) \(number) 1f"
        #expect(ServerMessage([.text("message"), .text("dlock:1"), .text(message)]) == nil)
        #expect(HeartbeatAnswer(.array([.integer(1), .integer(1), .text("\(number)")])) == nil)
    }

    @Test func `The answer for a waiter has the holders`() throws {
        let reply = RESPValue.array(
            Self.waiting("queued", Self.blocker("several", [Self.value.text, Self.value.text]))
        )
        guard case .queued(let blocker, let ahead, let queuedAt) = try #require(AcquireAnswer(reply)) else {
            Issue.record("not queued")
            return
        }
        #expect(ahead == 2 && queuedAt == 1_700 && blocker.handsOver && blocker.remaining == .milliseconds(1_500))
        #expect(blocker.holders == [Self.value.holder, Self.value.holder])
    }

    @Test func `Other states are read`() throws {
        let foreign = Self.blocker(handsOver: false, remaining: -1, "string", [])
        guard case .busy(let blocker, ahead: 2)? = AcquireAnswer(.array(Self.waiting("busy", foreign))) else {
            Issue.record("not busy")
            return
        }
        #expect(!blocker.handsOver && blocker.remaining == nil)
        #expect(blocker.holders == [Holder(label: "another program's lock")])
        guard case .withdrawn? = AcquireAnswer(.array([.text("withdrawn")])),
            case .early? = AcquireAnswer(.array([.text("early")])),
            case .otherLimit(4)? = AcquireAnswer(.array([.text("limit"), .text("p4")])),
            case .queued(let free, _, _)? = AcquireAnswer(.array(Self.waiting("queued", Self.blocker("none", []))))
        else {
            Issue.record("another state")
            return
        }
        #expect(free.holders.isEmpty)
    }

    @Test func `A reply without sense is no answer`() {
        let garbage: [RESPValue] = [
            .null, .text(""), .text("OK"), .text("99999999999999999999"), .array([]), .boolean(true), .double(1),
            .array([.null]), .array(Self.waiting("other")), .map(Self.waiting("queued")),
            .array([.text("limit"), .text("x")]), .array([.text("limit")]), .array([.text("queued")]),
            .array(Array(Self.waiting("queued").prefix(4))),
        ]
        for reply in garbage { #expect(AcquireAnswer(reply) == nil, "\(reply)") }
        for index in 0..<5 {
            var fields = Self.waiting("queued")
            fields[index] = .null
            #expect(AcquireAnswer(.array(fields)) == nil, "without field \(index)")
        }
    }

    @Test func `The answers to a release are read`() throws {
        #expect(ReleaseAnswer(.integer(0)) == .nothing && ReleaseAnswer(.integer(1)) == .held)
        let queued = try #require(ReleaseAnswer(.array([.integer(3)] + Self.blocker())))
        #expect(queued == .queued(Contention(holders: [Self.value.holder], ahead: 3)))
        for reply in [
            RESPValue.null, .text("held"), .array([]), .integer(2), .integer(-1), .array([.null] + Self.blocker()),
            .array([.integer(0)]),
        ] { #expect(ReleaseAnswer(reply) == nil, "\(reply)") }
    }

    @Test func `A hand-over that has more to do says so around its answer`() {
        let whole = HandOverReply(.integer(1))
        #expect(whole.answer == .integer(1) && !whole.isUnfinished)
        let part = HandOverReply(.array([.text("more"), .array([.integer(3)])]))
        #expect(part.answer == .array([.integer(3)]) && part.isUnfinished)
    }

    @Test func `The answers to a change of the mode are read`() throws {
        let token = try #require(FencingToken(.integer(Self.token)))
        #expect(ModeChange(.array([.integer(1), .text("\(Self.token)")])) == .changed(token))
        #expect(ModeChange(.array([.integer(0)])) == .notHeld && ModeChange(.array([.integer(2)])) == .refused)
        for reply in [RESPValue.null, .integer(0), .array([]), .array([.integer(1)]), .array([.integer(3)])] {
            #expect(ModeChange(reply) == nil)
        }
    }

    @Test func `A forced release: whom it cut off, or whom it left alone`() {
        let fields: [RESPValue] = [.integer(1), .text("string"), .text(Self.value.text)]
        guard case .taken(let holders)? = ForceAnswer(.array(fields)),
            case .spared(let others)? = ForceAnswer(.array([.integer(0)] + fields.dropFirst())),
            case .taken(let nobody)? = ForceAnswer(.array([.integer(1), .text("none")]))
        else {
            Issue.record("another answer")
            return
        }
        #expect(holders == [Self.value.holder] && others == holders && nobody.isEmpty)
        for index in 0..<2 {
            var odd = fields
            odd[index] = .null
            #expect(ForceAnswer(.array(odd)) == nil)
        }
    }

    @Test func `The answers to a heartbeat are read`() throws {
        let head: [RESPValue] = [.integer(1), .integer(250)]
        let answer = try #require(HeartbeatAnswer(.array(head + [.integer(0), .integer(7), .text("\(Self.token)")])))
        let token = FencingToken(rawValue: UInt64(Self.token))
        #expect(answer.places == [.queued(ahead: 0), .queued(ahead: 7), .granted(token)])
        #expect(answer.blocker.remaining == .milliseconds(250) && answer.blocker.handsOver)
        let foreign = try #require(HeartbeatAnswer(.array([.integer(0), .integer(-1)])))
        #expect(!foreign.blocker.handsOver && foreign.blocker.remaining == nil && foreign.places.isEmpty)
        for reply in [RESPValue.null, .array([]), .array([.null, .integer(1)]), .array(head + [.null]), .map(head)] {
            #expect(HeartbeatAnswer(reply) == nil)
        }
    }

    @Test func `The answers to a status request are read`() throws {
        let waiter = "\(Self.owner) s 400 1f 1700 \(OwnerID(high: 3, low: 4)) 7 h l"
        let waiters = RESPValue.array([.text(waiter), .text(""), .null, .text("x y")])
        let one = RESPValue.array([.text(Self.value.text), .integer(900)])
        let answer = try #require(StatusAnswer(.array([.text("string"), .text(""), one, waiters])))
        #expect(answer.waiters.count == 1 && answer.waiters.first?.mode == .shared)
        #expect(answer.waiters.first?.owner == Self.owner && answer.waiters.first?.holder.label == "l")
        let holder = try #require(answer.holders.first)
        #expect(holder.owner == Self.owner && holder.token == Self.value.token && holder.mode == .exclusive)
        #expect(holder.remaining == .milliseconds(900) && holder.holder.heldSince == Self.value.since)
        // The lease of one of them has ended unseen.
        let two = RESPValue.array([.text(Self.value.text), .integer(-1), .text(Self.value.text), .integer(5)])
        let permits = try #require(StatusAnswer(.array([.text("several"), .text("p4"), two, .array([])])))
        #expect(permits.holders.map(\.mode) == [.permit(of: 4)])
        let foreign = RESPValue.array([.text(""), .integer(-1)])
        let other = try #require(
            StatusAnswer(.array([.text("string"), .text(""), foreign, .array([])]))?.holders.first
        )
        #expect(other.owner == nil && other.token == nil && other.remaining == nil && other.holder.heldSince == nil)
        #expect(StatusAnswer(.array([.text("none"), .text(""), .array([]), .array([])]))?.holders.isEmpty == true)
        for index in 0..<4 {
            var fields = [.text("string"), .text(""), one, waiters]
            fields[index] = .null
            #expect(StatusAnswer(.array(fields)) == nil)
        }
    }
}
