/// The value of a hash: fields in the order in which they were first set.
struct FakeHash {
    private(set) var fields: [(name: [UInt8], value: [UInt8])] = []

    var count: Int { fields.count }

    /// The value of a field.
    subscript(name: [UInt8]) -> [UInt8]? { index(name).map { fields[$0].value } }

    /// Sets a field.
    ///
    /// - Returns: Whether it is new.
    mutating func set(_ name: [UInt8], _ value: [UInt8]) -> Bool {
        if let index = index(name) {
            fields[index].value = value
            return false
        }
        fields.append((name, value))
        return true
    }

    /// Removes a field.
    ///
    /// - Returns: Whether there was one.
    mutating func remove(_ name: [UInt8]) -> Bool {
        guard let index = index(name) else { return false }
        fields.remove(at: index)
        return true
    }

    private func index(_ name: [UInt8]) -> Int? { fields.firstIndex { $0.name == name } }
}
