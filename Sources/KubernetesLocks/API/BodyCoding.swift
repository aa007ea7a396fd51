import NIOCore

/// Encodes the JSON bodies of requests, and decodes those of replies; `nil` means failure. The simulation tests replace
/// both functions, since they would otherwise spend most of their time on JSON.
struct BodyCoding: Sendable {
    var encode: @Sendable (JSON) -> String? = { try? $0.text }
    var decode: @Sendable (ByteBuffer) -> JSON? = { JSON(parsing: $0.readableBytesView) }
}
