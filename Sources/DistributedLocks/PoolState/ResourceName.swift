/// The name of a resource in a pool. It is compared byte by byte, like the name of its lock: `String` would treat
/// different Unicode spellings as equal, although they name different locks.
struct ResourceName: Hashable, Sendable {
    let bytes: [UInt8]

    /// The limit in bytes, chosen so that the label which shows a held resource (``PoolEntry``) fits on every store.
    static let maximumLength = 128

    init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    var text: String { String(decoding: bytes, as: UTF8.self) }
}
