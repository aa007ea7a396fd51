@testable import DistributedLocks

extension FuzzTarget {
    /// Small records of the file store: messages, names of the files of sessions, the floor of tokens, numbers and
    /// texts.
    static let fileRecords = FuzzTarget(name: "file-records") { bytes in
        if let message = WakeMessage(bytes[...]) {
            try require(message.bytes == bytes, "a message is written as it was")
        }
        let text = String(decoding: bytes, as: UTF8.self)
        if let (id, kind) = SessionFileName.parse(text) {
            try require(kind.of(id) == text, "the name of a file of a session is written as it was")
        }
        let floor = TokenFloor.number(from: bytes.prefix(16))
        try require(floor.rawValue <= QueuePage.Control.maximumToken, "a token leaves room for the next")
        if floor.rawValue > 0 {
            try require(TokenFloor.bytes(of: floor) == Array(bytes.prefix(16)), "a floor is written as it was")
        }
        var reader = ByteReader(bytes[...])
        var written: [UInt8] = []
        while let text = try? reader.text() {
            try require(text.utf8.count <= bytes.count, "a text is not longer than the bytes")
            written.append(number: UInt16(text.utf8.count))
            written += text.utf8
        }
        try require(bytes.starts(with: written), "texts are written as they were")
    }

    /// What Linux says of mounts: the two files, with a zero byte between.
    static let mounts = FuzzTarget(name: "mounts") { bytes in
        let parts = Input(bytes).parts(atMost: 2).map { String(decoding: $0, as: UTF8.self) }
        guard let type = MountTable.type(fileInfo: parts[0], mounts: parts.last ?? "") else { return }
        let isWord = parts.last?.utf8.contains(type.utf8) ?? false
        try require(isWord && !type.utf8.contains(UInt8(ascii: "\n")), "a type is a word of the mounts")
        try require(parts[0].contains("mnt_id:"), "a mount is named by its number")
        if case .shared(let shared) = FileSystemKind(type: type) {
            try require(!shared.isEmpty, "a shared type has a name")
        }
    }
}
