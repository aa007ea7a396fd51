/// Passes on the bytes of any protocol.
enum ProxiedBytes: ProxiedProtocol {
    struct Frame: ProxiedFrame { let bytes: [UInt8] }

    static func frame(takingFrom received: inout [UInt8]) -> Frame? {
        defer { received = [] }
        return received.isEmpty ? nil : Frame(bytes: received)
    }
    static func request(_ frame: Frame, isFirst: Bool, connection: Int) -> Int { connection }
    static func hasReply(_ request: Int) -> Bool { false }
    static func isReply(_ frame: Frame, to request: Int) -> Bool { false }
    static func reply(_ frame: Frame, to request: Int?, connection: Int) -> Int { connection }
}
