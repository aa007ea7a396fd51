import NIOCore

/// Turns bodies into text, and back. A simulation replaces it: it would spend most of its time on JSON.
struct BodyCoding: Sendable {
    var encode: @Sendable (JSON) -> String? = { try? $0.text }
    var decode: @Sendable (ByteBuffer) -> JSON? = { JSON(parsing: $0.readableBytesView) }
}
