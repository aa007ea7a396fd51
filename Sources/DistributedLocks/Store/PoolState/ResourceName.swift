/// The name of a resource in a pool. It is compared byte by byte, like the name of its lock: `String` would treat
/// different Unicode spellings as equal, although they name different locks.
struct ResourceName: Hashable, Sendable {
    let bytes: [UInt8]

    /// The limit in bytes, which is checked where a pool's resources are validated, not here. A holder publishes the
    /// name in the label of a claim (``PoolEntry``), and that label must fit on every store.
    static let maximumLength = 128

    init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    var text: String { String(decoding: bytes, as: UTF8.self) }
}
