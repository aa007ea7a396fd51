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

    /// Applies the changes in order, in one update of the head.
    func apply(_ changes: [HistoryChange]) async throws {
        try await head.update { note in
            var pages = [try await headPage(note.bytes)]
            // A retry finds a single new record in the head. Of several, it may have archived the first ones.
            let known = try await changes.count > 1 ? Set(archived().flatMap(\.records).map(\.id)) : []
            var ofArchives: [HistoryChange] = []
            for change in changes {
                if pages.indices.contains(where: { change.apply(to: &pages[$0]) }) { continue }
                guard case .add(var record, let start) = change, !known.contains(change.id) else {
                    ofArchives.append(change)
                    continue
                }
                let age = Int64(start.duration(to: service.clock.now) / .microseconds(1))
                record.began = UnixTime(microseconds: note.storeTime.microseconds &- age)
                Self.append(record, to: &pages)
            }
            try await applyToArchives(ofArchives)
            let newest = pages.removeLast()
            for full in pages.suffix(archives.count) {
                try await archives[Int(full.number % UInt64(archives.count))].update { _ in full.bytes }
            }
            return ofArchives.count < changes.count ? newest.bytes : nil
        }
    }

    private func headPage(_ bytes: [UInt8]) async throws -> HistoryPage {
        var head = try page(bytes)
        if head.records.isEmpty, head.number == 0 {
            // The store may have lost only the head.
            head.number = try await archived().map { $0.number &+ 1 }.max() ?? 0
        }
        return head
    }

    /// Appends a record to the last page, or to a new one if that is full.
    private static func append(_ record: HoldRecord, to pages: inout [HistoryPage]) {
        if let last = pages.last, last.records.count == HistoryPage.capacity {
            pages.append(HistoryPage(number: last.number &+ 1))
        }
        pages[pages.count - 1].records.append(record)
    }

    private func applyToArchives(_ changes: [HistoryChange]) async throws {
        guard !changes.isEmpty else { return }
        func changed(_ bytes: [UInt8]) throws -> [UInt8]? {
            var page = try page(bytes)
            let count = changes.count { $0.apply(to: &page) }
            return count > 0 ? page.bytes : nil
        }
        for archive in archives where try await changed(archive.read()) != nil {
            try await archive.update { try changed($0.bytes) }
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
