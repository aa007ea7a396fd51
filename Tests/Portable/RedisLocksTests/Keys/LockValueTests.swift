import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

@Suite struct LockValueTests {
    static let owner = OwnerID(high: 0x0123_4567_89AB_CDEF, low: 7)
    static let client = OwnerID(high: .max, low: 0)

    private static func value(_ holder: Holder) -> LockValue {
        LockValue.held(by: owner, holder, client: client, token: 1_800, since: 1_750)
    }

    @Test func `A value is written as documented`() {
        let holder = Holder(
            host: "web-3",
            processID: 8_123,
            label: "nightly",
            waitingSince: UnixTime(microseconds: 1_700)
        )
        #expect(
            Self.value(holder).text
                == "0123456789abcdef0000000000000007 dlock 1800 1750 1700 ffffffffffffffff0000000000000000 8123 web-3 nightly"
        )
        #expect(Self.value(Holder()).text.hasSuffix(" 0 ffffffffffffffff0000000000000000 - - -"))
    }

    @Test func `The label of one dash differs from no label only by a zero before the time`() {
        let writer = ClientTextWriter(client: Self.client, prefix: "")
        let text = writer.encodedText(for: Holder(label: "-"))
        #expect(text == "00 \(Self.client) - - -")
        #expect(ClientText(text[...])?.holder == Holder(label: "-"))
        #expect(ClientText(text.dropFirst())?.holder == Holder())
    }

    @Test func `A client with a key prefix says how long that is, and listens below it`() {
        let writer = ClientTextWriter(client: Self.client, prefix: "äpp:")
        #expect(writer.channel == "äpp:dlock:\(Self.client)")
        #expect(writer.encodedText(for: Holder(host: "h")) == "0 \(Self.client)+5 - h -")
        #expect(ClientText("0 \(Self.client)+5 - h -") == ClientText(client: Self.client, holder: Holder(host: "h")))
    }

    @Test(
        arguments: [
            "nightly", "two words", " leading and trailing ", "", "👩‍👩‍👧 at work", "a\nb", "\u{301}x", "\u{200D}",
            "\u{1F3FB}",
            "x\u{600}", "-", "- -", "--", "granted \(owner) 1",
        ]
    )
    func `A value that was written is read again`(_ label: String) throws {
        let holder = Holder(host: "web-3", processID: -1, label: label, waitingSince: UnixTime(microseconds: 9))
        let value = Self.value(holder)
        let read = try #require(LockValue(value.text), "\(value.text.debugDescription)")
        #expect(read == value)
        #expect(read.holder.label.map { Array($0.utf8) } == Array(label.utf8))
        #expect(read.holder.heldSince == UnixTime(microseconds: 1_750))
    }

    @Test(
        arguments: [("a b", "a_b"), ("ü", "ü"), ("\u{301}x", "\u{301}x"), ("👩‍👩‍👧", "👩‍👩‍👧")]
    )
    func `Host names are written without characters that would be ambiguous`(_ host: String, _ read: String) throws {
        #expect(LockValue(Self.value(Holder(host: host)).text)?.client.holder == Holder(host: read))
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `Random holders are read again`(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let scalars = Array(" -_aZ0{}\n\t\0\u{301}\u{200D}\u{600}ü👩🏻".unicodeScalars)
        for _ in 0..<200 {
            var label = ""
            for _ in 0..<Int.random(in: 0...8, using: &random) {
                label.unicodeScalars.append(scalars.randomElement(using: &random) ?? "a")
            }
            if label == "-" { continue }
            let holder = Holder(
                host: Bool.random(using: &random) ? "h" : nil,
                processID: Bool.random(using: &random) ? .random(in: .min ... .max, using: &random) : nil,
                label: Bool.random(using: &random) ? label : nil,
                waitingSince: Bool.random(using: &random)
                    ? UnixTime(microseconds: .random(in: 1 ... .max, using: &random)) : nil
            )
            let owner = OwnerID(high: random.next(), low: random.next())
            let value = LockValue.held(by: owner, holder, token: random.next())
            #expect(LockValue(value.text) == value, "\(value.text.debugDescription)")
            let waiter = WaiterText(
                "\(owner) p4 9 a \(ClientTextWriter(client: owner, prefix: "x").encodedText(for: holder))"
            )
            #expect(waiter?.holder == holder && waiter?.mode == .permit(of: 4) && waiter?.owner == owner)
        }
    }

    @Test(
        arguments: [
            "", "1", "locked", "0123456789abcdef0000000000000007", "\(owner) dlock 1 2 3 \(client) 1 h",
            "\(owner) lock 1 2 3 \(client) 1 h l", "\(owner)  dlock 1 2 3 \(client) 1 h l",
            "X\(owner) dlock 1 2 3 \(client) 1 h l", "\(owner) dlock 1 2 3 client 1 h l",
            "0123456789ABCDEF0000000000000007 dlock 1 2 3 \(client) 1 h l", " \(owner) dlock 1 2 3 \(client) 1 h l",
            "\(owner) dlock x 2 3 \(client) 1 h l", "\(owner) dlock -1 2 3 \(client) 1 h l",
        ]
    )
    func `A value of another program is not ours`(_ text: String) {
        #expect(LockValue(text) == nil)
        #expect(LockValue.holders(kind: "string", texts: [text]) == [Holder(label: "another program's lock")])
    }

    @Test func `The holders of a lock are read by its kind`() {
        let value = Self.value(Holder(host: "h"))
        #expect(LockValue.holders(kind: "none", texts: []).isEmpty)
        #expect(LockValue.holders(kind: "string", texts: [value.text]) == [value.holder])
        #expect(LockValue.holders(kind: "several", texts: [value.text, value.text]) == [value.holder, value.holder])
        #expect(LockValue.holders(kind: "string", texts: []) == [Holder(label: "another program's lock")])
        #expect(LockValue.holders(kind: "hash", texts: []) == [Holder(label: "a key of type hash")])
    }

    @Test func `What has been given back for later is still ours`() throws {
        let value = LockValue.held(by: Self.owner, Holder(host: "h", label: "a b"))
        let text = value.text.replacing(" dlock ", with: " later ", maxReplacements: 1)
        let read = try #require(LockValue(text))
        #expect(read.state == .kept && read.owner == value.owner && read.client == value.client)
    }

    @Test func `Modes are words`() {
        for mode in [LockMode.exclusive, .shared, .permit(of: 1), .permit(of: 400)] {
            #expect(LockMode(word: mode.word) == mode)
        }
        for word in ["", "y", "xx", "s1", "p", "p0", "p-1", "px"] { #expect(LockMode(word: word) == nil, "\(word)") }
    }
}
