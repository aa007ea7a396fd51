extension QueuePage {
    /// The control block of a file, in its first page.
    struct Control: Hashable {
        /// The length of the control block and the name.
        static let size = 96 + LockName.maximumLength
        /// The first number of the file. Its last digit is the version. Every change that older programs would not
        /// understand, such as a new mode, needs the next version.
        static let magic = UInt64(littleEndianText: "dlockfs2")
        /// The largest number of entries.
        static let maximumCapacity: UInt64 = 6 << 15
        /// Only damage can write a larger token, which would leave no room for later tokens.
        static let maximumToken: UInt64 = 1 << 62
        /// Only damage can write a larger number of entries, which would leave no room for the next one.
        static let maximumCount: UInt32 = 1 << 31

        var queue = QueueControl()
        /// The page where the ring begins; 0 for the one in the first page.
        var area: UInt64 = 0
        var capacity = UInt64(QueuePage.slotsOfFirst)
        var name: [UInt8]
    }

    /// Whether the page has never been written.
    var isBlank: Bool { bytes.allSatisfy { $0 == 0 } }

    /// The first number of the file.
    var magic: UInt64 { number(at: 0) }

    /// Whether a newer version of this package has written the file: only the digit of the version is higher.
    var isOfNewerVersion: Bool { magic << 8 == Control.magic << 8 && magic > Control.magic }

    /// Reads the control block; `nil` if it is damaged.
    var control: Control? {
        let length = Int(number(at: 92, UInt16.self))
        guard magic == Control.magic, 1...LockName.maximumLength ~= length,
            number(at: 8, UInt64.self) == checksum(16..<96 + (length + 7) / 8 * 8)
        else { return nil }
        var control = Control(name: Array(bytes[96..<96 + length]))
        control.queue.epoch = number(at: 16)
        control.queue.first = number(at: 24)
        control.queue.granted = number(at: 32)
        control.queue.tail = number(at: 40)
        control.queue.lastToken = FencingToken(rawValue: number(at: 48))
        control.queue.limit = number(at: 56)
        control.queue.holders = number(at: 64)
        control.queue.waiters = number(at: 68)
        control.queue.permits = number(at: 72)
        control.area = UInt64(number(at: 80, UInt32.self))
        control.capacity = UInt64(number(at: 84, UInt32.self))
        switch bytes[76] {
        case 0: control.queue.heldKind = .exclusive
        case 1: control.queue.heldKind = .shared
        case 2: control.queue.heldKind = .permit
        default: return nil
        }
        return control.isSound ? control : nil
    }

    /// Writes the control block.
    mutating func write(_ control: Control) {
        set(Control.magic, at: 0)
        set(control.queue.epoch, at: 16)
        set(control.queue.first, at: 24)
        set(control.queue.granted, at: 32)
        set(control.queue.tail, at: 40)
        set(control.queue.lastToken.rawValue, at: 48)
        set(control.queue.limit, at: 56)
        set(control.queue.holders, at: 64)
        set(control.queue.waiters, at: 68)
        set(control.queue.permits, at: 72)
        switch control.queue.heldKind {
        case .exclusive: bytes[76] = 0
        case .shared: bytes[76] = 1
        case .permit: bytes[76] = 2
        }
        set(UInt32(control.area), at: 80)
        set(UInt32(control.capacity), at: 84)
        set(UInt16(control.name.count), at: 92)
        bytes.replaceSubrange(96..<96 + control.name.count, with: control.name)
        sealControl()
    }

    /// Computes the checksum of a control block whose other bytes are in place.
    mutating func sealControl() {
        let length = min(Int(number(at: 92, UInt16.self)), LockName.maximumLength)
        set(checksum(16..<96 + (length + 7) / 8 * 8), at: 8)
    }
}

extension QueuePage.Control {
    /// Whether the numbers are possible; another program may have written a valid checksum.
    var isSound: Bool {
        let hasRoom = capacity == UInt64(QueuePage.slotsOfFirst) && area == 0
        let isRing =
            area > 0 && capacity > 0 && capacity <= Self.maximumCapacity
            && capacity % UInt64(QueuePage.slotsOfOthers) == 0
        return (hasRoom || isRing) && queue.first <= queue.granted && queue.granted <= queue.tail
            && queue.tail < 1 << 62 && queue.tail - queue.first <= capacity
            && queue.lastToken.rawValue <= Self.maximumToken && queue.epoch < 1 << 62
            && max(queue.holders, queue.waiters, queue.permits) <= Self.maximumCount
    }
}

extension UInt64 {
    /// The number whose little-endian bytes are those of `text`.
    init(littleEndianText text: StaticString) {
        self = UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
            .reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
