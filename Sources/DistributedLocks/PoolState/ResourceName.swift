/// The name of a resource. It is compared byte by byte, like the name of its lock.
struct ResourceName: Hashable, Sendable {
    let bytes: [UInt8]

    /// In bytes. An entry with the longest name fits into the label of every store.
    static let maximumLength = 128

    init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    var text: String { String(decoding: bytes, as: UTF8.self) }
}
