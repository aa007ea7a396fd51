import NIOCore

@testable import ZooKeeperLocks

extension FuzzTarget {
    /// The decoder of frames: the same frames for the same bytes in other portions, and no more memory than came.
    static let juteFrames = FuzzTarget(name: "jute-frames") { bytes in
        var input = Input(bytes)
        let choice = input.choice()
        let limit = choice & 0x80 == 0 ? 1 << 20 : 100
        let whole = try FrameRun([input.bytes], limit)
        let portions = try FrameRun(input.portions(choice & 0x7F), limit)
        try require(whole == portions, "the frames do not depend on the portions")
        let used = whole.frames.reduce(0) { $0 + 4 + $1.readableBytes }
        try require(used + whole.rest == input.bytes.count, "each byte is in a frame, or waits")
    }

    /// The records of a frame: each reader reads each frame.
    static let juteRecords = FuzzTarget(name: "jute-records") { bytes in
        let frame = ByteBuffer(bytes: bytes)
        if let response = try? ConnectResponse(frame) {
            try require(response.password.count <= bytes.count, "a password is not longer than its frame")
        }
        var reader = JuteReader(frame)
        guard let header = try? ReplyHeader(from: &reader) else { return }
        _ = (header.error.description, header.error.endsConnection)
        let body = reader
        if let event = try? WatchEvent.read(from: &reader) {
            try require(event.path.utf8.count <= bytes.count, "a path is not longer than its frame")
        }
        for operation in operations {
            var reader = body
            guard let reply = try? Reply(to: operation, from: &reader, below: Chroot("/app")) else { continue }
            try require(reader.remaining == 0, "a reply is read to its end")
            try require(size(reply) <= bytes.count, "a reply is not larger than its frame")
            // A child takes four bytes at least, and has room for sixteen; arrays are rounded up.
            try require(room(reply) <= 6 * bytes.count + 64, "no room for what has not come")
        }
    }

    private static let operations: [Operation] = [
        .create(path: "/a", mode: .ephemeralSequential), .create(path: "/a", mode: .container), .delete(path: "/a"),
        .exists(path: "/a"), .getData(path: "/a"), .getChildren(path: "/a"),
        .multi([.check(path: "/a")]),
        .getChildrenOfAll(paths: ["/a", "/b"]), .getDataOfAll(paths: ["/a", "/b"]),
        .multi([MultiOperation](repeating: .delete(path: "/a"), count: 3)),
        .multi([MultiOperation](repeating: .delete(path: "/a"), count: 5)),
    ]

    /// How many bytes the lists of a reply have room for.
    private static func room(_ reply: Reply) -> Int {
        switch reply {
        case .data(let bytes, _): bytes.capacity
        case .dataOfAll(let nodes): nodes.reduce(0) { $0 + room((try? $1.get()) ?? .done) }
        case .children(let names): names.capacity * MemoryLayout<String>.stride
        case .childrenOfAll(let listings): listings.reduce(0) { $0 + room(.children((try? $1.get()) ?? [])) }
        default: 0
        }
    }

    private static func size(_ reply: Reply) -> Int {
        switch reply {
        case .created(let path, _): path.utf8.count
        case .data(let bytes, _): bytes.count
        case .children(let names): names.reduce(names.count * 4) { $0 + $1.utf8.count }
        case .childrenOfAll(let listings):
            listings.reduce(0) { size, names in
                ((try? names.get()) ?? []).reduce(size) { $0 + 4 + $1.utf8.count }
            }
        case .results(let results):
            results.reduce(0) { if case .created(let path) = $1 { $0 + path.utf8.count } else { $0 } }
        case .dataOfAll(let nodes): nodes.reduce(0) { $0 + size((try? $1.get()) ?? .done) }
        case .access(let rules): rules.reduce(0) { $0 + 12 + $1.scheme.utf8.count + $1.identity.utf8.count }
        case .done, .stat: 0
        }
    }
}

/// What a decoder of frames makes of portions of bytes.
private struct FrameRun: Equatable {
    private(set) var frames: [ByteBuffer] = []
    private var failure: JuteError?
    private(set) var rest = 0

    init(_ portions: [ArraySlice<UInt8>], _ limit: Int) throws {
        var decoder = FrameDecoder(limit: limit)
        for portion in portions {
            decoder.append(ByteBuffer(bytes: portion))
            do {
                while let frame = try decoder.next() {
                    try require(frame.readableBytes <= limit, "no frame is larger than the limit")
                    frames.append(frame)
                }
            } catch let error as JuteError {
                failure = error
            }
        }
        rest = decoder.pending
    }
}
