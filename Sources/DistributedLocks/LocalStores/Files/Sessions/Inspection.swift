/// Checks that the files have not been removed: whenever the session touches its files, and every few seconds while it
/// has claims if the kernel does not report changes (see ``PlaceWatch``).
struct Inspection {
    private let session: FileSession
    private var position = 0

    /// The number of names in one look.
    private static let batch = 32

    init(_ session: FileSession) {
        self.session = session
    }

    /// Checks the session's own files, and some of its lock files, the next ones each time.
    ///
    /// - Returns: `false` if the session is broken: other sessions no longer see it.
    mutating func run() -> Bool {
        session.directory.keepFromAging()
        guard session.isInPlace else { return false }
        for name in next(of: session.registry.names.sorted()) {
            session.checkPlace(of: name)
            // A new file may have the number of the removed one.
            if let waiter = session.registry.claims(on: name).waiting.first { session.registry.suspect(place: waiter) }
        }
        position += 1
        return true
    }

    private func next<Element>(of all: [Element]) -> ArraySlice<Element> {
        guard all.count > Self.batch else { return all[...] }
        let batches = (all.count + Self.batch - 1) / Self.batch
        return all.dropFirst(position % batches * Self.batch).prefix(Self.batch)
    }
}
