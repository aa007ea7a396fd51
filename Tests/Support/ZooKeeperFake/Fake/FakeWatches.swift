@testable import ZooKeeperLocks

/// The watches of one replica, each of which fires once. A server has two sets of them: on nodes, and on their lists of
/// children.
struct FakeWatches {
    private var watches: [FakeName: Set<Int>] = [:]

    /// Sets a watch. A connection has one on a path.
    mutating func add(_ path: String, _ connection: Int) {
        watches[FakeName(path), default: []].insert(connection)
    }

    /// Takes all watches of a connection back.
    mutating func removeAll(of connection: Int) {
        for path in watches.filter({ $0.value.contains(connection) }).keys {
            watches[path]?.remove(connection)
            if watches[path]?.isEmpty == true { watches[path] = nil }
        }
    }

    /// Fires.
    ///
    /// - Parameters:
    ///   - news: What happened.
    ///   - informed: The connections that know already.
    /// - Returns: The connections to notify, in their order.
    mutating func trigger(_ news: FakeNews, except informed: [Int] = []) -> [Int] {
        (watches.removeValue(forKey: FakeName(news.path)) ?? []).subtracting(informed).sorted()
    }
}
