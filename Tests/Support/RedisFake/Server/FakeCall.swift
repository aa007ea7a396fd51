/// A command that is being carried out.
struct FakeCall {
    /// The name and the arguments.
    let words: [[UInt8]]
    let instance: FakeInstance
    /// The client; for a command of a script, the client that runs the script.
    let connection: FakeConnection
    let isInScript: Bool

    var keyspace: FakeKeyspace { instance.keyspace }

    /// The first argument, which is mostly a key.
    var key: [UInt8] { words[1] }

    /// An argument in small letters; empty if there are not so many.
    func option(_ index: Int) -> String { index < words.count ? words[index].keyword : "" }

    /// An argument that is a whole number.
    func integer(_ index: Int) throws -> Int64 {
        guard index < words.count else { throw FakeRefusal.syntax }
        guard let number = words[index].wordNumber else { throw FakeRefusal.notInteger }
        return number
    }

    /// What a key holds, if that is of one type; `nil` if there is no such key.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - read: Gives `nil` for a value of another type.
    /// - Returns: The value, and when it expires.
    /// - Throws: ``FakeRefusal`` for a value of another type.
    func value<Value>(_ key: [UInt8], _ read: (FakeValue) -> Value?) throws -> (value: Value, expiry: Int64?)? {
        guard let entry = keyspace[key] else { return nil }
        guard let value = read(entry.value) else { throw FakeRefusal.wrongType }
        return (value, entry.expiry)
    }

    func string(_ key: [UInt8]) throws -> (value: [UInt8], expiry: Int64?)? {
        try value(key) { if case .string(let bytes) = $0 { bytes } else { nil } }
    }

    func hash(_ key: [UInt8]) throws -> (value: FakeHash, expiry: Int64?)? {
        try value(key) { if case .hash(let hash) = $0 { hash } else { nil } }
    }

    func sortedSet(_ key: [UInt8]) throws -> (value: FakeSortedSet, expiry: Int64?)? {
        try value(key) { if case .sortedSet(let set) = $0 { set } else { nil } }
    }

    /// Sets a key.
    func put(_ key: [UInt8], _ value: FakeValue, expiry: Int64? = nil) {
        keyspace.put(key, FakeEntry(value: value, expiry: expiry))
    }

    /// The range of an index argument pair, as servers count: from the end if negative.
    static func range(_ start: Int64, _ end: Int64, of count: Int) -> Range<Int> {
        let count = Int64(count)
        let first = max(0, start < 0 ? start + count : start)
        let last = min(count - 1, end < 0 ? end + count : end)
        return first <= last && first < count ? Int(first)..<Int(last) + 1 : 0..<0
    }
}
