/// Which clients want to hear of the next change of which keys.
struct FakeTracking {
    private var readers: [[UInt8]: Set<Int>] = [:]

    /// A client has read a key.
    mutating func note(_ key: [UInt8], readBy connection: Int) { readers[key, default: []].insert(connection) }

    /// A key has changed.
    ///
    /// - Returns: The connections that have read it, in their order; it is forgotten that they have.
    mutating func take(_ key: [UInt8]) -> [Int] { readers.removeValue(forKey: key)?.sorted() ?? [] }

    /// Forgets who has read what.
    mutating func clear() { readers = [:] }
}
