import DistributedLocks

/// Which node the contenders of a lock are below.
///
/// Names are escaped, if nothing else is asked for, so that each lock is one node right below the chroot, and none is
/// below another: a `/`, and whatever servers refuse in a path, is written as in a URL (`orders/42` is `/orders%2F42`),
/// and so is each byte that is no UTF-8, since paths are text. A name that needs none of that is its own path, so that
/// every path which other programs use can be addressed with the chroot above it.
struct LockPaths: Hashable, Sendable {
    private let mapping: ZooKeeperPathMapping
    private let isBelowRoot: Bool

    /// The node that the notes of all locks are below. It is no lock, and has none below it.
    static let notes = "/dlock-notes"

    /// Makes a mapping.
    ///
    /// - Parameters:
    ///   - mapping: How names become paths.
    ///   - chroot: What the paths are below; below nothing, one name belongs to ZooKeeper itself.
    init(mapping: ZooKeeperPathMapping, chroot: String) {
        self.mapping = mapping
        isBelowRoot = chroot.isEmpty
    }

    /// The path of a lock.
    ///
    /// - Throws: `LockError.invalid` for names that cannot be one.
    func path(of name: LockName) throws(LockError) -> String {
        switch mapping {
        case .escaped: return "/" + escape(name)
        case .nested:
            guard name.isText else {
                throw .invalid(
                    "\"\(name)\" cannot be a path in ZooKeeper: paths are UTF-8, and it is not (path-mapping=escaped takes any bytes)"
                )
            }
            let text = name.text.isAbsolutePath ? Substring(name.text.utf8.dropFirst()) : name.text[...]
            let parts = text.allPathParts
            guard parts.allSatisfy({ ZooKeeperPath.isComponent($0) }), !isReserved(parts.first ?? "") else {
                throw .invalid(
                    "\"\(name)\" cannot be a path in ZooKeeper: no empty parts, none that is . or .., not zookeeper or dlock-notes at first, and no control characters, emoji or private-use characters"
                )
            }
            // Such a node would be taken for a waiter of the lock above it.
            guard !parts.dropFirst().contains(where: { ContenderNode(String($0)) != nil }) else {
                throw .invalid(
                    "\"\(name)\" cannot be a path of a lock in ZooKeeper: below another lock no part may look like one of its contenders (such as lock-0000000005)"
                )
            }
            return "/" + text
        }
    }

    /// The path of the note of a lock: one node right below ``notes``, whatever the mapping.
    ///
    /// A note cannot be below its lock: other programs' clients sort all nodes there, and the node of a lock goes when
    /// it is empty.
    ///
    /// - Throws: `LockError.invalid` for names that cannot be a path.
    func notePath(of name: LockName) throws(LockError) -> String {
        // The first byte: a name that begins with a combining sign makes one character with the slash.
        let lock = String(Substring(try path(of: name).utf8.dropFirst()))
        return "\(Self.notes)/\(mapping == .escaped ? lock : escape(try LockName(lock)))"
    }

    /// The name of the lock at a path below the chroot; `nil` if no name leads there.
    func name(of path: String) -> LockName? {
        let text = path.isAbsolutePath ? String(Substring(path.utf8.dropFirst())) : path
        switch mapping {
        case .nested: return try? LockName(text)
        case .escaped:
            guard let name = try? LockName(bytes: Self.unescape(text)) else { return nil }
            return escape(name).utf8.elementsEqual(text.utf8) ? name : nil
        }
    }

    /// Whether locks can be at several depths.
    var areNested: Bool { mapping == .nested }

    /// All nodes from the first below the chroot down to `path`.
    static func ancestors(of path: String) -> [String] {
        path.utf8.indices.dropFirst().filter { path.utf8[$0] == UInt8(ascii: "/") }.map { String(path[..<$0]) } + [path]
    }

    /// Whether a node below the chroot is one of ZooKeeper's own, or that of the notes.
    func isReserved(_ component: some StringProtocol) -> Bool {
        isBelowRoot && component == "zookeeper" || component == Self.notes.dropFirst()
    }

    private func escape(_ name: LockName) -> String {
        let text = name.text
        if text == "." || text == ".." || isReserved(text) {
            return Self.hex(of: text.utf8.prefix(1)) + Substring(text.utf8.dropFirst())
        }
        if name.isText, text.utf8.allSatisfy(Self.isPlain) { return text }
        var escaped = ""
        var rest = name.bytes[...]
        while !rest.isEmpty {
            let (character, length) = Self.firstCharacter(of: rest)
            let own = rest.prefix(length)
            if let character, isAllowed(character, at: rest) {
                escaped.unicodeScalars.append(character)
            } else {
                escaped += Self.hex(of: own)
            }
            rest = rest.dropFirst(length)
        }
        return escaped
    }

    /// Whether a character stands for itself, at the beginning of the rest of a name.
    private func isAllowed(_ character: Unicode.Scalar, at bytes: ArraySlice<UInt8>) -> Bool {
        if character == "/" || Self.escapedByte(bytes) != nil { return false }
        return character.utf16.allSatisfy { ZooKeeperPath.isAllowed($0) }
    }

    /// The character at the beginning, and how many bytes it has; `nil` for bytes that are no UTF-8.
    private static func firstCharacter(of bytes: ArraySlice<UInt8>) -> (character: Unicode.Scalar?, length: Int) {
        var parser = Unicode.UTF8.ForwardParser()
        var input = bytes.makeIterator()
        switch parser.parseScalar(from: &input) {
        case .valid(let encoded): return (Unicode.UTF8.decode(encoded), encoded.count)
        case .error(let length): return (nil, length)
        case .emptyInput: return (nil, 1)
        }
    }

    /// Whether a byte stands for itself wherever it is; others may as well.
    private static func isPlain(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte < 0x7F && byte != UInt8(ascii: "/") && byte != UInt8(ascii: "%")
    }

    /// The byte that an escape at the beginning stands for; `nil` if there is none. Any other percent sign stands for
    /// itself.
    private static func escapedByte(_ bytes: ArraySlice<UInt8>) -> UInt8? {
        guard bytes.first == UInt8(ascii: "%") else { return nil }
        let digits = bytes.dropFirst().prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        return digits.count == 2 ? UInt8(digits[0] << 4 | digits[1]) : nil
    }

    private static func hex(of bytes: some Sequence<UInt8>) -> String {
        var text: [UInt8] = []
        for byte in bytes {
            text.append(UInt8(ascii: "%"))
            text.append(hex: byte, uppercase: true)
        }
        return String(decoding: text, as: UTF8.self)
    }

    private static func unescape(_ text: String) -> [UInt8] {
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.first {
            let escaped = escapedByte(rest)
            bytes.append(escaped ?? byte)
            rest = rest.dropFirst(escaped == nil ? 1 : 3)
        }
        return bytes
    }
}
