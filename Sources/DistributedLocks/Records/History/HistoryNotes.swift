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
        self.service = service
        self.name = name
        head = try SideNote("history", of: name, service, outlastsClosing: true)
        for index in 0..<4 {
            archives.append(try SideNote("history-\(index)", of: name, service, outlastsClosing: true))
        }
    }

    func hasHead() async throws -> Bool { try await !head.read().isEmpty }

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

    /// Applies changes of different records.
    func apply(_ changes: [HistoryChange]) async throws {
        let mayBeStored = changes.count > 1 || changes.contains(where: \.addsEndedWork)
        var rest = mayBeStored ? try await reduced(changes) : changes
        while !rest.isEmpty { rest = try await updateHead(rest) }
    }

    /// The changes without the additions that need no write.
    private func reduced(_ changes: [HistoryChange]) async throws -> [HistoryChange] {
        // An earlier attempt may have added some of them, and moved them on into an archive.
        let stored = Set(try await allRecords().map(\.id))
        service.noteQueueMoved()
        let (additions, others) = Self.split(changes.map { stored.contains($0.id) ? $0.asUpdate : $0 })
        // Earlier additions would be pushed out at once.
        return others + additions.suffix(archives.count * HistoryPage.capacity)
    }

    /// Changes the stored records, and adds as many as fit into the head.
    ///
    /// Only a head as it is stored moves into an archive. So an update that is interrupted loses no record.
    ///
    /// - Returns: The additions that are left.
    private func updateHead(_ changes: [HistoryChange]) async throws -> [HistoryChange] {
        var rest: [HistoryChange] = []
        try await head.update { note in
            var page = try await headPage(note.bytes)
            let missing = changes.filter { !$0.apply(to: &page) }
            let isUnchanged = missing.count == changes.count
            let (additions, others) = Self.split(missing)
            try await applyToArchives(others)
            if isUnchanged, !additions.isEmpty, page.records.count == HistoryPage.capacity {
                try await archives[Int(page.number % UInt64(archives.count))].update { _ in page.bytes }
                page = HistoryPage(number: page.number &+ 1)
            }
            let room = HistoryPage.capacity - page.records.count
            for case .add(var record, let start) in additions.prefix(room) {
                let age = Int64(start.duration(to: service.clock.now) / .microseconds(1))
                record.began = UnixTime(microseconds: note.storeTime.microseconds &- age)
                page.records.append(record)
            }
            rest = Array(additions.dropFirst(room))
            return isUnchanged && additions.isEmpty ? nil : page.bytes
        }
        return rest
    }

    private static func split(_ changes: [HistoryChange]) -> (additions: [HistoryChange], others: [HistoryChange]) {
        (changes.filter(\.isAddition), changes.filter { !$0.isAddition })
    }

    private func headPage(_ bytes: [UInt8]) async throws -> HistoryPage {
        var head = try page(bytes)
        if head.records.isEmpty, head.number == 0 {
            // The store may have lost only the head.
            head.number = try await archived().map { $0.number &+ 1 }.max() ?? 0
        }
        return head
    }

    private func applyToArchives(_ changes: [HistoryChange]) async throws {
        guard !changes.isEmpty else { return }
        func changed(_ bytes: [UInt8]) throws -> [UInt8]? {
            var page = try page(bytes)
            let count = changes.count { $0.apply(to: &page) }
            return count > 0 ? page.bytes : nil
        }
        for (archive, bytes) in zip(archives, try await readArchives()) where try changed(bytes) != nil {
            try await archive.update { try changed($0.bytes) }
        }
    }

    private func read() async throws -> [HoldRecord] { try await allRecords().suffix(Self.length) }

    private func allRecords() async throws -> [HoldRecord] {
        // The head first: a record that moves meanwhile is read twice, and not missed.
        let newest = try await page(head.read())
        return try await HistoryPage.merge(archived() + [newest])
    }

    private func archived() async throws -> [HistoryPage] {
        try await readArchives().map(page).filter { !$0.records.isEmpty }
    }

    private func readArchives() async throws -> [[UInt8]] {
        try await service.together(archives) { try await $0.read() }.map { try $0.get() }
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
