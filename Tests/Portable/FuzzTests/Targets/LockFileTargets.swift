@testable import DistributedLocks

extension FuzzTarget {
    /// A page of a lock file: a control block and slots that another program has written, with right sums.
    static let lockPages = FuzzTarget(name: "lock-pages") { bytes in
        let page = DamagedPage.page(Input(bytes))
        if let control = page.control {
            var written = QueuePage()
            written.write(control)
            try require(written.control == control, "a control block is written as it was")
            try require(control.queue.tail - control.queue.first <= control.capacity, "no more entries than slots")
        }
        for index in 0..<QueuePage.slotsOfFirst {
            let offset = QueuePage.Control.size + index * QueuePage.slotSize
            guard let entry = page.entry(at: offset) else { continue }
            var written = QueuePage()
            written.put(entry, at: offset)
            try require(written.entry(at: offset) == entry, "an entry is written as it was")
        }
    }

    /// Steps of a queue whose file has been damaged: each ends, with a result or an error.
    static let lockQueue = FuzzTarget(name: "lock-queue") { bytes in
        var input = Input(bytes)
        let steps = (0..<3).map { _ in input.choice() }
        let pages = DamagedPages(DamagedPage.page(input))
        for step in steps {
            guard let name = try? LockName("n"), var queue = try? FileQueue(pages.first, name: name, in: pages) else {
                return
            }
            guard (try? perform(step, &queue)) != nil else { continue }
            guard (try? queue.commit()) != nil else { continue }
            try require(pages.first.control != nil, "what a step leaves is read again")
        }
    }

    private static func perform(_ step: UInt8, _ queue: inout FileQueue) throws(LockError) {
        let context = QueueContext<SessionTag>(
            floor: FencingToken(rawValue: 1),
            isGone: { step & 0x80 != 0 && $0.owner.low & 1 == 0 }
        )
        var news = QueueNews<SessionTag>()
        let owner = OwnerID(high: 0, low: UInt64(step >> 4 & 3))
        let mode: LockMode = [.exclusive, .shared, .permit(of: 2)][Int(step >> 4) % 3]
        let entry = QueueEntry(owner: owner, mode: mode, holder: Holder(), tag: SessionTag(SessionID(high: 1, low: 1)))
        switch step & 7 {
        case 0, 1: _ = try queue.request(entry, mayWait: step & 1 == 0, context, &news)
        case 2: _ = try queue.remove(owner, nil, context, &news)
        case 3: _ = try queue.removeAll(context, &news) { $0.owner.low & 2 == 0 }
        case 4: _ = try queue.expire([(owner, nil)], context, &news)
        case 5: _ = try queue.countHolders(context)
        case 6: _ = (try queue.waiters(), try queue.contention(ahead: 1), try queue.targets(of: queue.control.granted))
        default: _ = try queue.retag(owner, nil, context, &news) { $0 }
        }
    }
}

/// A file of one page that can grow by a few.
private final class DamagedPages: FileQueue.Pages {
    private var pages: [UInt64: QueuePage]

    init(_ first: QueuePage) {
        pages = [0: first]
    }

    var first: QueuePage { pages[0] ?? QueuePage() }

    func read(_ page: UInt64, into bytes: inout [UInt8]) throws(LockError) -> Bool {
        guard let page = pages[page] else { return false }
        bytes = page.bytes
        return true
    }

    func write(_ bytes: [UInt8], at page: UInt64) throws(LockError) {
        guard bytes.count.isMultiple(of: QueuePage.size) else { throw damaged() }
        for index in 0..<bytes.count / QueuePage.size {
            let start = index * QueuePage.size
            pages[page + UInt64(index)] = QueuePage(bytes: Array(bytes[start..<start + QueuePage.size]))
        }
    }

    func cut() { pages = [0: first] }
    func damaged() -> LockError { .storeFailed(store: "test", reason: "damaged") }
    func full() -> LockError { .storeFailed(store: "test", reason: "full") }
}

/// A sound page with changes: three bytes each, the place and the value.
private enum DamagedPage {
    static let sound: QueuePage = {
        var page = QueuePage()
        var control = QueuePage.Control(name: Array("n".utf8))
        let session = SessionID(high: 7, low: 8)
        for index in 0..<3 {
            let token: FencingToken? = index == 0 ? FencingToken(rawValue: 5) : nil
            let entry = QueueEntry(
                owner: OwnerID(high: 0, low: UInt64(index)),
                mode: .exclusive,
                holder: Holder(host: "web-1", processID: 8, label: "nightly"),
                tag: SessionTag(session),
                token: token
            )
            page.put(entry, at: QueuePage.Control.size + index * QueuePage.slotSize)
        }
        (control.queue.granted, control.queue.tail, control.queue.holders, control.queue.waiters) = (1, 3, 1, 2)
        control.queue.lastToken = FencingToken(rawValue: 5)
        page.write(control)
        return page
    }()

    /// The last byte says which sums are made right: of the control block, of the slots.
    static func page(_ input: Input) -> QueuePage {
        var input = input
        var page = sound
        let seals = input.choice()
        var rest = input.bytes
        while let place = rest.popFirst(), let more = rest.popFirst(), let value = rest.popFirst() {
            page.bytes[offset(place, more)] = value
        }
        if seals & 1 == 0 { page.sealControl() }
        for index in 0..<QueuePage.slotsOfFirst where seals >> (index + 1) & 1 == 0 {
            page.seal(at: QueuePage.Control.size + index * QueuePage.slotSize)
        }
        return page
    }

    /// Fields are changed more often than texts: the control block and the heads of the slots have a place each of
    /// their own.
    private static func offset(_ place: UInt8, _ more: UInt8) -> Int {
        switch place >> 5 {
        case 0, 1: Int(more) % 100
        case 2...5: QueuePage.Control.size + Int(place >> 5 - 2) * QueuePage.slotSize + Int(more) % 120
        default: (Int(place & 0x1F) << 8 | Int(more)) % QueuePage.size
        }
    }
}
