extension Array {
    /// The elements in their order, so many at a time.
    package func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }

    /// The elements in groups with the same key, in the order of the keys.
    package func groups<Key: Hashable & Comparable>(by key: (Element) -> Key) -> [[Element]] {
        Dictionary(grouping: self, by: key).sorted { $0.key < $1.key }.map(\.value)
    }
}
