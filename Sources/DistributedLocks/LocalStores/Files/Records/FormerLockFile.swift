/// What is needed to convert a lock file of the format `dlockfs1`: its last token, and who may still use it.
///
/// Such a file has two slots, which are written in turn: the one with the larger sequence number counts, unless it was
/// cut short. A slot is a header (magic number, sequence number, length of the record, allotted size, checksum) and the
/// record: the name, the last token, the numbers of holders and of waiters, and the entries. All numbers are
/// little-endian. The files of its sessions have today's format.
package struct FormerLockFile: Sendable {
    /// A holder or a waiter.
    struct Participant {
        let session: SessionID
        let processID: Int32?
    }

    /// The first number of each slot.
    static let magic = UInt64(littleEndianText: "dlockfs1")
    /// The length of a slot; the second one follows the first.
    static let slotSize = 1 << 20
    private static let headerSize = 32

    /// The last token that was handed out.
    let lastToken: FencingToken
    private(set) var participants: [Participant] = []
    private let sequence: UInt64

    /// Reads the slots of a file; `nil` if none is whole.
    init?(slots: [[UInt8]]) {
        let whole = slots.compactMap { try? FormerLockFile(slot: $0) }
        guard let newest = whole.max(by: { $0.sequence < $1.sequence }) else { return nil }
        self = newest
    }

    private init(slot: [UInt8]) throws(ByteReader.Malformed) {
        var header = ByteReader(slot[...])
        let magic = try header.number(UInt64.self)
        sequence = try header.number()
        let end = Self.headerSize + Int(try header.number(UInt32.self))
        _ = try header.number(UInt32.self)
        let checksum = try header.number(UInt64.self)
        guard magic == Self.magic, end <= slot.count, checksum == Self.checksum(slot[..<end]) else {
            throw ByteReader.Malformed()
        }
        var record = ByteReader(slot[Self.headerSize..<end])
        _ = try record.text()
        lastToken = FencingToken(rawValue: try record.number())
        guard lastToken.rawValue <= QueuePage.Control.maximumToken else { throw ByteReader.Malformed() }
        let holders = Int(try record.number(UInt32.self))
        let waiters = Int(try record.number(UInt32.self))
        for _ in 0..<holders + waiters { participants.append(try Self.participant(from: &record)) }
    }

    /// FNV-1a with 64 bits over the header, without its checksum, and the record.
    private static func checksum(_ slot: ArraySlice<UInt8>) -> UInt64 {
        (slot.prefix(24) + slot.dropFirst(headerSize)).reduce(0xcbf2_9ce4_8422_2325) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01b3
        }
    }

    /// Reads an entry: owner, session, mode, and the fields that its flags announce.
    private static func participant(from reader: inout ByteReader) throws(ByteReader.Malformed) -> Participant {
        _ = OwnerID(high: try reader.number(), low: try reader.number())
        let session = SessionID(high: try reader.number(), low: try reader.number())
        let mode = try reader.number(UInt8.self)
        if mode == 2 { _ = try reader.number(Int64.self) }  // permits
        let flags = try reader.number(UInt8.self)
        if flags & 1 != 0 { _ = try reader.text() }  // host
        let processID = flags & 2 != 0 ? try reader.number(Int32.self) : nil
        if flags & 4 != 0 { _ = try reader.text() }  // label
        if flags & 8 != 0 { _ = try reader.number(Int64.self) }  // since
        if flags & 16 != 0 { _ = try reader.number(UInt64.self) }  // token
        return Participant(session: session, processID: processID)
    }
}
