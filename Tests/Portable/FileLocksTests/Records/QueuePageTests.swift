import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct QueuePageTests {
    private func entry(_ index: Int, token: UInt64? = nil) -> QueueEntry<SessionTag> {
        let modes: [LockMode] = [.exclusive, .shared, .permit(of: 3)]
        let number = UInt64(index)
        let holder = Holder(
            host: index % 2 == 0 ? "host-\(index)" : nil,
            processID: index % 3 == 0 ? nil : Int32(index),
            label: index % 5 == 0 ? nil : String(repeating: "ä", count: index % 129),
            waitingSince: index % 7 == 0 ? nil : UnixTime(microseconds: Int64(index) - 5),
            heldSince: token == nil ? nil : UnixTime(microseconds: 77)
        )
        let kept = KeptUntil(boot: 5, uptime: .max - 3, wall: UnixTime(microseconds: -1))
        return QueueEntry(
            owner: OwnerID(high: number, low: .max - number),
            mode: modes[index % 3],
            holder: holder,
            tag: index % 4 == 0 ? SessionTag(keptUntil: kept) : SessionTag(SessionID(high: .max - number, low: number)),
            token: token.map(FencingToken.init(rawValue:))
        )
    }

    /// A file with a holder and waiters.
    private func file(_ waiters: Int, name: LockName) throws -> PagesInMemory {
        let pages = PagesInMemory()
        var queue = try #require(try FileQueue(QueuePage(), name: name, in: pages))
        var news = QueueNews<SessionTag>()
        for index in 0...waiters {
            let entry = QueueEntry(
                owner: OwnerID(high: 0, low: UInt64(index)),
                mode: .exclusive,
                holder: Holder(host: "h\(index)", label: "some label"),
                tag: SessionTag(SessionID(high: 1, low: UInt64(index)))
            )
            _ = try queue.request(entry, mayWait: true, QueueContext(floor: FencingToken(rawValue: 9)), &news)
        }
        try queue.commit()
        return pages
    }

    @Test func `An entry survives the round trip, in any slot`() {
        var page = QueuePage()
        for index in 1..<300 {
            let offset = index % QueuePage.slotsOfOthers * QueuePage.slotSize
            let entry = entry(index, token: index % 3 == 1 ? UInt64(index) : nil)
            page.put(entry, at: offset)
            #expect(page.entry(at: offset) == entry)
            #expect(page.slot(at: offset) == .live(entry.mark))
        }
        page.grant(at: 0, FencingToken(rawValue: 4), since: UnixTime(microseconds: 6), tag: SessionTag(.none))
        #expect(page.entry(at: 0)?.token?.rawValue == 4 && page.entry(at: 0)?.holder.heldSince?.microseconds == 6)
        page.clear(at: 0, previous: nil, next: 12)
        #expect(page.slot(at: 0) == .gone(previous: nil, next: 12))
        page.clear(at: 0, previous: 3, next: 12)
        #expect(page.slot(at: 0) == .gone(previous: 3, next: 12))
    }

    @Test func `The longest texts fit`() {
        var page = QueuePage()
        let text = String(repeating: "x", count: 256)
        let entry = QueueEntry(
            owner: OwnerID(high: 1, low: 1),
            mode: .exclusive,
            holder: Holder(host: text, label: text),
            tag: SessionTag(SessionID(high: 1, low: 1))
        )
        page.put(entry, at: QueuePage.size - QueuePage.slotSize)
        #expect(page.entry(at: QueuePage.size - QueuePage.slotSize) == entry)
    }

    @Test(arguments: [2, 12])
    func `A file with one changed bit is refused, or has the same content`(_ waiters: Int) async throws {
        let name = try LockName(bytes: [0xFF, 0x61])
        let whole = try file(waiters, name: name).bytes
        var refused = 0
        for index in 0..<whole.count where index % (waiters == 2 ? 7 : 31) == 0 {
            if index % 64 == 0 { await Task.yield() }
            var damaged = whole
            damaged[index] ^= 1 << (index % 8)
            do {
                let pages = PagesInMemory(damaged)
                var queue = try #require(try FileQueue(QueuePage(bytes: pages.page(0)), name: name, in: pages))
                #expect(try queue.holders(atMost: .max).map(\.owner.low) == [0])
                #expect(try queue.waiters().map(\.owner.low) == (1...waiters).map { UInt64($0) })
                #expect(queue.header.name == name.bytes)
            } catch is LockError {
                refused += 1
            }
        }
        #expect(refused > 50)
    }

    @Test func `Hostile bytes with right checksums neither trap nor loop`() async throws {
        let random = RandomSource(SeededGenerator(seed: 1))
        let name = try LockName("a")
        let whole = try file(12, name: name).bytes
        for round in 0..<600 {
            if round % 50 == 0 { await Task.yield() }
            var page = QueuePage(bytes: Array(whole.prefix(QueuePage.size)))
            var others = QueuePage(bytes: Array(whole.dropFirst(QueuePage.size).prefix(QueuePage.size)))
            for _ in 0...random.next() % 4 {
                let value: UInt8 = [0, 1, 0x7F, 0x80, 0xFF, UInt8(truncatingIfNeeded: random.next())][
                    Int(random.next() % 6)
                ]
                page.bytes[16 + Int(random.next() % 76)] = value
                others.bytes[Int(random.next() % UInt64(QueuePage.size))] = value
            }
            page.sealControl()
            for slot in 0..<QueuePage.slotsOfOthers { others.seal(at: slot * QueuePage.slotSize) }
            let rest = Array(whole[(2 * QueuePage.size)...])
            let pages = PagesInMemory(page.bytes + others.bytes + rest)
            var news = QueueNews<SessionTag>()
            let context = QueueContext<SessionTag>(floor: FencingToken(rawValue: 1))
            do {
                guard var queue = try FileQueue(page, name: name, in: pages) else { continue }
                _ = try queue.holders(atMost: 64)
                _ = try queue.waiters()
                let entry = entry(1)
                _ = try queue.request(entry, mayWait: true, context, &news)
                _ = try queue.remove(entry.owner, nil, context, &news)
                try queue.commit()
            } catch {
                continue
            }
        }
    }

    @Test func `Counts and tokens that leave no room for the next step are refused`() throws {
        let changes: [(inout QueueControl) -> Void] = [
            { $0.holders = .max }, { $0.waiters = .max }, { $0.permits = .max },
            { $0.lastToken = FencingToken(rawValue: UInt64(Int64.max)) }, { $0.epoch = .max },
        ]
        for change in changes {
            var page = QueuePage()
            var control = QueuePage.Control(name: Array("n".utf8))
            page.write(control)
            #expect(page.control == control)
            change(&control.queue)
            page.write(control)
            #expect(page.control == nil)
        }
        let token = FencingToken(rawValue: QueuePage.Control.maximumToken)
        #expect(TokenFloor.number(from: TokenFloor.bytes(of: token)[...]) == token)
        let larger = FencingToken(rawValue: token.rawValue + 1)
        #expect(TokenFloor.number(from: TokenFloor.bytes(of: larger)[...]) == FencingToken(rawValue: 0))
    }

    @Test func `A file of another version, and a cut file, is refused`() throws {
        let name = try LockName("a")
        var page = QueuePage()
        page.set(QueuePage.Control.magic - 1 << 56, at: 0)
        #expect(throws: LockError.self) { try FileQueue(page, name: name, in: PagesInMemory()) }
        let whole = try file(30, name: name).bytes
        let pages = PagesInMemory(Array(whole.prefix(QueuePage.size)))
        var queue = try #require(try FileQueue(QueuePage(bytes: pages.page(0)), name: name, in: pages))
        #expect(throws: LockError.self) { try queue.waiters() }
    }
}
