import DistributedLocks
import Testing

@testable import ZooKeeperLocks

@Suite struct NodeTextTests {
    private static let owner = OwnerID(high: 0x3334_5f98_9423_4e0c, low: 0xa7b5_9f81_9e3e_c2e1)
    private static let since = UnixTime(microseconds: 1_769_860_800_123_456)
    private static let stat = Stat(ctime: 1_769_860_800_999)
    private static let made = UnixTime(microseconds: 1_769_860_800_999_000)

    private static func read(_ text: String, _ stat: Stat = Self.stat) -> NodeText { NodeText(Array(text.utf8), stat) }

    // MARK: Our own

    @Test func `A node text has the documented form`() {
        let holder = Holder(host: "web-3", processID: 8_123, label: "nightly", waitingSince: Self.since)
        let text = String(decoding: NodeText.bytes(Self.owner, holder), as: UTF8.self)
        #expect(
            text
                == "dlock host=web-3 pid=8123 label=nightly since=2026-01-31T12:00:00.123Z time=1769860800123456 owner=33345f9894234e0ca7b59f819e3ec2e1"
        )
        #expect(Self.read(text) == NodeText(NodeText.bytes(Self.owner, holder), Stat()))
    }

    @Test func `A written text can be read again`() {
        let texts: [String?] = [
            nil, "a", "a b", "é🙂", "owner=1 revoked", " revoked ", "%41", "\n\t=", "a/b:c@d,e+f=g", "\u{301}",
        ]
        for (index, text) in texts.enumerated() {
            for since in [nil, Self.since, UnixTime(microseconds: -1)] {
                let holder = Holder(
                    host: texts[(index + 3) % texts.count],
                    processID: text.map { _ in .max },
                    label: text,
                    waitingSince: since
                )
                let read = NodeText(NodeText.bytes(Self.owner, holder), Self.stat)
                #expect(read.owner == Self.owner && !read.isRevoked)
                var expected = holder
                expected.waitingSince = since ?? Self.made
                #expect(read.holder == expected)
            }
        }
    }

    @Test func `A text is ASCII, and has no spaces in its fields`() {
        let holder = Holder(host: "é\u{1B}[31m", processID: 1, label: "a \u{7F}\0b", waitingSince: nil)
        let bytes = NodeText.bytes(Self.owner, holder)
        #expect(bytes.allSatisfy { (0x20...0x7E).contains($0) })
        #expect(bytes.filter { $0 == 0x20 }.count == 4)
    }

    @Test func `Fields in any order, unknown ones, and some that are wrong`() {
        let read = Self.read("dlock x=1 = owner=33345f9894234e0ca7b59f819e3ec2e1 y pid=7 host=a=b")
        #expect(read.owner == Self.owner && read.holder == Holder(host: "a=b", processID: 7, waitingSince: Self.made))
        let wrong = Self.read("dlock owner=12 pid=99999999999 host=%zz label=%ff time=soon")
        #expect(wrong.owner == nil && wrong.holder == Holder(waitingSince: Self.made))
        #expect(Self.read("dlock pid=1 pid=2").holder.processID == 2)
    }

    // MARK: Revoked

    @Test func `A revoked text says so, and still names the holder`() {
        let holder = Holder(host: "web-3", processID: 8_123, label: "revoked", waitingSince: Self.since)
        let bytes = NodeText.bytes(Self.owner, holder)
        #expect(!NodeText(bytes, Self.stat).isRevoked)
        var revoked = NodeText.revoked(bytes)
        for _ in 0..<3 {
            let read = NodeText(revoked, Self.stat)
            #expect(read.isRevoked && read.owner == Self.owner && read.holder == holder)
            revoked = NodeText.revoked(revoked)
        }
    }

    @Test(arguments: [
        "", "dlock", "dlockx", "10.0.0.1", "a b revoked", "\u{301}", "dlock \u{301}", "\0", "é", "DLOCK a",
    ])
    func `A revoked text of another program says so, whatever the text was`(_ text: String) {
        #expect(NodeText(NodeText.revoked(Array(text.utf8)), Self.stat).isRevoked)
    }

    @Test(arguments: [
        "revoked", "dlock", "dlock host=revoked", "dlock pid=1 revoked", "dlockrevoked", "dlock\trevoked",
        "dlock Revoked", "__REVOKE__",
    ])
    func `Other texts are not revoked`(_ text: String) {
        #expect(!Self.read(text).isRevoked)
    }

    @Test func `A revoked text is little longer than the text was, and never long`() {
        #expect(NodeText.revoked([]).count < 32)
        let long = [UInt8](repeating: UInt8(ascii: " "), count: 5_000_000)
        #expect(NodeText.revoked(long).count < 3 * 8_192 + 64)
        #expect(NodeText(NodeText.revoked(long), Self.stat).isRevoked)
        let invalid = [UInt8](repeating: 0xFF, count: 5_000_000)
        #expect(NodeText.revoked(invalid).count < 9 * 8_192 + 64)
    }

    // MARK: Other programs

    @Test(
        arguments: [
            ("", "another program's lock"), ("10.0.0.1", "another program's lock (10.0.0.1)"),
            ("a b", "another program's lock (a b)"), ("dlock", "another program's lock (dlock)"),
            ("a\nb", "another program's lock"), ("\u{1B}[31m", "another program's lock"),
            ("\u{7F}", "another program's lock"),
        ]
    )
    func `The label shows the text of another program if it is printable`(_ text: String, _ label: String) {
        let read = Self.read(text)
        #expect(read.owner == nil && !read.isRevoked)
        #expect(read.holder == Holder(label: label, waitingSince: Self.made))
    }

    @Test func `Bytes that are no text are left out of the label, and a long text is shortened`() {
        #expect(NodeText([0xFF, 0xFE, 0x41], Self.stat).holder.label == "another program's lock")
        let long = Self.read(String(repeating: "é", count: 1_000_000)).holder.label ?? ""
        #expect(long.utf8.count <= 230 && long.hasPrefix("another program's lock (ééé"))
    }

    @Test(arguments: [0, -1, Int64.min])
    func `A node that does not know when it was made`(_ time: Int64) {
        #expect(Self.read("x", Stat(ctime: time)).holder.waitingSince == nil)
    }

    @Test func `A text that does not begin with the mark is that of another program, also once it is revoked`() {
        let owner = "0123456789abcdef0123456789abcdef"
        for text in [" dlock owner=\(owner)", "dlock", "dlock ", "dlocks owner=\(owner)", "dlock\towner=\(owner)"] {
            #expect(NodeText(Array(text.utf8), Stat()).owner == nil)
            let revoked = NodeText(NodeText.revoked(Array(text.utf8)), Stat())
            #expect(revoked.isRevoked && revoked.owner == nil)
        }
    }

    @Test func `Fields have bounds`() {
        let read = Self.read(
            "dlock host=\(String(repeating: "a", count: 3_000)) label=\(String(repeating: "b", count: 2_000))"
        )
        #expect(read.holder.host?.utf8.count == Holder.maximumLabelLength)
        #expect(read.holder.label?.utf8.count == Holder.maximumLabelLength)
        let marks = "dlock label=a\(String(repeating: "%CC%81", count: 1_000))"
        #expect((Self.read(marks).holder.label?.utf8.count ?? 0) <= Holder.maximumLabelLength)
    }

    @Test func `Times that cannot be`() {
        for time in [Int64.min, .max, -1, 0] {
            let since = Self.read("dlock time=\(time)").holder.waitingSince
            #expect(since?.microseconds == time && since.map { !$0.description.isEmpty } == true)
        }
        #expect(Self.read("x", Stat(ctime: .max)).holder.waitingSince.map { !$0.description.isEmpty } == true)
    }
}
