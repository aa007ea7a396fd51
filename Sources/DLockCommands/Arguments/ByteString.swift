import SystemCLibrary

/// Text of another program: bytes without a null character, in whatever encoding.
///
/// Arguments and environment variables need not be UTF-8, and a command must get them unchanged.
struct ByteString: Hashable, Sendable, ExpressibleByStringLiteral {
    let bytes: [UInt8]

    /// The bytes up to the first null character.
    init(_ bytes: some Sequence<UInt8>) {
        self.bytes = Array(bytes.prefix { $0 != 0 })
    }

    init(_ text: String) {
        self.init(text.utf8)
    }

    init(stringLiteral text: String) {
        self.init(text)
    }

    /// The bytes of a C string.
    init(cString: UnsafePointer<CChar>) {
        bytes = Array(UnsafeRawBufferPointer(start: cString, count: strlen(cString)))
    }

    /// The bytes as text. Bytes that are not UTF-8 are replaced.
    var text: String { String(decoding: bytes, as: UTF8.self) }
}
