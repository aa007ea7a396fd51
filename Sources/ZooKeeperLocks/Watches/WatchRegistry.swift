/// The watches that the server keeps for this client, and the watchers of each.
///
/// Watches belong to a session, but a server keeps them for a connection only: on a new one they are set again, see
/// ``paths``.
struct WatchRegistry<Watcher: Hashable & Sendable>: Sendable {
    /// What a watch fires for.
    enum Interest: Hashable, Sendable {
        /// That the node is changed or deleted. Once.
        case data
        /// That a node is made. Once.
        case existence
        /// That a child comes or goes, or that the node is deleted. Once.
        case children
    }

    /// What is watched. Paths are compared by their bytes, as servers do: texts of different bytes can be equal.
    private struct Place: Hashable {
        let interest: Interest
        let path: String

        static func == (first: Self, second: Self) -> Bool {
            first.interest == second.interest && first.path.utf8.elementsEqual(second.path.utf8)
        }

        func hash(into hasher: inout Hasher) {
            hasher.combine(interest)
            var path = path
            path.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        }
    }

    private struct Watched: Sendable {
        /// When it was first watched, among all.
        let order: Int
        var watchers: [Watcher]
    }

    private var places: [Place: Watched] = [:]
    private var added = 0

    /// How many nodes are watched, each counted once for every interest.
    var count: Int { places.count }

    /// A watch is set, or asked for.
    mutating func add(_ watcher: Watcher, _ interest: Interest, at path: String) {
        let place = Place(interest: interest, path: path)
        guard places[place]?.watchers.contains(watcher) != true else { return }
        added += 1
        places[place, default: Watched(order: added, watchers: [])].watchers.append(watcher)
    }

    /// Forgets one watcher of a node; the server may go on to watch it.
    mutating func remove(_ watcher: Watcher, at path: String) {
        for interest in [Interest.data, .existence, .children] {
            let place = Place(interest: interest, path: path)
            guard var left = places[place] else { continue }
            left.watchers.removeAll { $0 == watcher }
            if left.watchers.isEmpty { forget(place) } else { places[place] = left }
        }
    }

    /// The server reports an event: the watchers to notify. Their watches are used up, and forgotten.
    mutating func fired(_ event: WatchEvent) -> [Watcher] {
        Self.concerned(event.kind).flatMap { forget(Place(interest: $0, path: event.path)) }
    }

    /// The session has expired, and its watches with it: the watchers to notify, each once, in the order in which they
    /// came.
    mutating func removeAll() -> [Watcher] {
        defer { places = [:] }
        var seen: Set<Watcher> = []
        return inOrder.flatMap(\.value.watchers).filter { seen.insert($0).inserted }
    }

    /// Everything that is watched, in portions that fit into a frame.
    ///
    /// - Parameter limit: How many bytes the paths of a portion may have. A server refuses frames above a limit of its
    ///   own, for ever and on every connection (https://issues.apache.org/jira/browse/ZOOKEEPER-706).
    /// - Returns: The portions.
    func paths(portion limit: Int) -> [WatchPaths] {
        var portions: [WatchPaths] = []
        var current = WatchPaths()
        var length = 0
        for place in inOrder.map(\.key) {
            let needed = place.path.utf8.count + 4
            if length + needed > limit, !current.isEmpty {
                portions.append(current)
                current = WatchPaths()
                length = 0
            }
            length += needed
            switch place.interest {
            case .data: current.data.append(place.path)
            case .existence: current.exists.append(place.path)
            case .children: current.children.append(place.path)
            }
        }
        if !current.isEmpty { portions.append(current) }
        return portions
    }

    private var inOrder: [(key: Place, value: Watched)] { places.sorted { $0.value.order < $1.value.order } }

    /// The watches that an event uses up.
    private static func concerned(_ kind: WatchEvent.Kind) -> [Interest] {
        switch kind {
        case .created, .dataChanged: [.data, .existence]
        case .deleted: [.data, .existence, .children]
        case .childrenChanged: [.children]
        case .none: []
        }
    }

    @discardableResult
    private mutating func forget(_ place: Place) -> [Watcher] { places.removeValue(forKey: place)?.watchers ?? [] }
}
