import SystemCLibrary

/// The highest token of all removed lock files of a directory. A file that is made anew continues from it, so that
/// tokens always grow, whatever the wall clock shows.
///
/// The file `tokens` has the number and its complement, sixteen bytes. It is raised before a lock file is removed,
/// under the guard of that file, and read when a lock file is made.
struct TokenFloor {
    private let directory: LockDirectory

    private static let fileName = "tokens"
    private static let size = 16

    init(in directory: LockDirectory) {
        self.directory = directory
    }

    /// The number; zero if the file does not exist.
    func read(makeRoom: @escaping () -> Void) throws(LockError) -> FencingToken {
        do throws(PlatformErrno) {
            let file = try directory.open(Self.fileName, in: directory.root, O_RDONLY, makeRoom: makeRoom)
            return try Self.number(in: file)
        } catch {
            if error.code == ENOENT { return FencingToken(rawValue: 0) }
            throw directory.explain(error, trying: "read", directory.path + "/" + Self.fileName)
        }
    }

    /// Makes the number at least `token`.
    ///
    /// - Returns: `false` if another process is changing it.
    func raise(to token: FencingToken) throws(LockError) -> Bool {
        do throws(PlatformErrno) {
            let file = try directory.open(Self.fileName, in: directory.root, O_RDWR | O_CREAT)
            try directory.repairMode(of: file, file.attributes())
            directory.protectFromCleaners(file)
            guard try file.tryLock(exclusive: true) else { return false }
            defer { file.unlock() }
            guard try Self.number(in: file) < token else { return true }
            try file.write(Self.bytes(of: token), at: 0)
            return true
        } catch {
            throw directory.explain(error, trying: "write", directory.path + "/" + Self.fileName)
        }
    }

    private static func number(in file: Descriptor) throws(PlatformErrno) -> FencingToken {
        var bytes = [UInt8](repeating: 0, count: size)
        let count = try file.read(into: &bytes, 0..<size, at: 0)
        return number(from: bytes.prefix(count))
    }

    /// The contents of the file for a token.
    static func bytes(of token: FencingToken) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(number: token.rawValue)
        bytes.append(number: ~token.rawValue)
        return bytes
    }

    /// The token in the contents of the file; zero if these are damaged.
    static func number(from bytes: ArraySlice<UInt8>) -> FencingToken {
        var reader = ByteReader(bytes)
        // Sixteen bytes are written at once; bytes of another program do not count.
        guard let number = try? reader.number(UInt64.self), let complement = try? reader.number(UInt64.self),
            number == ~complement, number <= QueuePage.Control.maximumToken
        else { return FencingToken(rawValue: 0) }
        return FencingToken(rawValue: number)
    }
}
