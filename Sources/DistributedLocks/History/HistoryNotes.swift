/// The notes with the history of one name. New records go to the head; a full head moves into a ring of archives.
///
/// Every writer holds the lock of the head, so the holders of a pool may write at the same time.
struct HistoryNotes: Sendable {
    /// How many records users get.
    private static let length = 10

    private let service: LockService
    private let name: LockName
    private let head: SideNote
    private var archives: [SideNote] = []

    init(of name: LockName, _ service: LockService) throws(LockError) {
        (self.service, self.name, head) = (service, name, try SideNote("history", of: name, service))
        for index in 0..<4 { archives.append(try SideNote("history-\(index)", of: name, service)) }
    }

    func records() async throws -> [HoldRecord] {
        let first = try await read()
        guard first.contains(where: { $0.outcome == .running }) else { return first }
        let holders = Set(try await service.store.status(of: name).holders.compactMap(\.owner?.low))
        let gone = Set(first.filter { $0.outcome == .running && !holders.contains($0.owner) }.map(\.id))
        guard !gone.isEmpty else { return first }
        // They may have ended between the two requests.
        return try await read().map { record in
            var record = record
            if record.outcome == .running, gone.contains(record.id) { record.outcome = .interrupted }
            return record
        }
    }

    /// Appends a record whose work began at `start`. Idempotent.
    func add(_ record: HoldRecord, start: LeaseClock.Instant) async throws {
        try await head.update { note in
            var page = try page(note.bytes)
            if page.replace(record.id, with: record) { return page.bytes }
            var record = record
            let age = Int64(start.duration(to: service.clock.now) / .microseconds(1))
            record.began = UnixTime(microseconds: note.storeTime.microseconds &- age)
            if page.records.isEmpty, page.number == 0 {
                // The store may have lost only the head.
                page.number = try await archived().map { $0.number &+ 1 }.max() ?? 0
            } else if page.records.count == HistoryPage.capacity {
                try await archives[Int(page.number % UInt64(archives.count))].update { _ in page.bytes }
                page = HistoryPage(number: page.number &+ 1)
            }
            page.records.append(record)
            return page.bytes
        }
    }

    /// As ``HistoryPage/replace(_:with:)``, on the page that has the record.
    func replace(_ id: UInt64, with record: HoldRecord?) async throws {
        func change(_ bytes: [UInt8]) throws -> [UInt8]? {
            var page = try page(bytes)
            return page.replace(id, with: record) ? page.bytes : nil
        }
        try await head.update { note in
            if let bytes = try change(note.bytes) { return bytes }
            for archive in archives where try await change(archive.read()) != nil {
                try await archive.update { try change($0.bytes) }
            }
            return nil
        }
    }

    private func read() async throws -> [HoldRecord] {
        // The head first: a record that moves meanwhile is read twice, and not missed.
        let newest = try await page(head.read())
        return try await HistoryPage.merge(archived() + [newest]).suffix(Self.length)
    }

    private func archived() async throws -> [HistoryPage] {
        var pages: [HistoryPage] = []
        for archive in archives { pages.append(try await page(archive.read())) }
        return pages.filter { !$0.records.isEmpty }
    }

    private func page(_ bytes: [UInt8]) throws(LockError) -> HistoryPage {
        if let page = HistoryPage(bytes) { return page }
        throw .storeFailed(
            store: service.store.label,
            reason:
                "the history of \"\(excerpt(name.text))\" was written by a newer version of this package; upgrade this program"
        )
    }
}
