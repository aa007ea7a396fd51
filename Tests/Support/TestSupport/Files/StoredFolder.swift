import DistributedLocks
import SystemCLibrary

/// A copy of the folder that an earlier version of this package has left, from `Tests/StoredData/COMMIT/files`: all its
/// processes were killed.
struct StoredFolder {
    let room: StoreRoom

    /// Copies the folder that the version of a commit wrote.
    init(of commit: String) throws {
        room = try StoreRoom()
        Self.copy("\(PackageRoot.path)/Tests/StoredData/\(commit)/files", to: room.path)
    }

    private static func copy(_ source: String, to target: String) {
        let names = Files.entries(source)
        mkdir(target, 0o700)
        for name in names {
            var info = stat()
            guard stat("\(source)/\(name)", &info) == 0 else { continue }
            if info.st_mode & S_IFMT == S_IFDIR {
                copy("\(source)/\(name)", to: "\(target)/\(name)")
            } else {
                copy(file: "\(source)/\(name)", to: "\(target)/\(name)")
            }
            // Git does not keep named pipes.
            if name.hasSuffix(".alive") { mkfifo("\(target)/\(name.dropLast(5))wake", 0o600) }
        }
    }

    /// Copies a file; of one with large holes there is a file for each part, `NAME@OFFSET`.
    private static func copy(file source: String, to target: String) {
        let parts = target.split(separator: "@")
        let file = open(String(parts[0]), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        defer { close(file) }
        let bytes = Files.contents(source)
        pwrite(file, bytes, bytes.count, parts.count > 1 ? off_t(parts[1]) ?? 0 : 0)
    }

    /// A store whose wall clock shows 1970.
    func storeInThePast() throws -> FileStore {
        try room.store(wallClock: WallClock { UnixTime(microseconds: 5) })
    }

    /// Has all processes of the folder live until the result is ended or let go.
    func revive() -> LivingSessions { LivingSessions(in: room.path + "/sessions") }
}

/// Keeps the files of sessions open and locked, as their processes did.
final class LivingSessions {
    private var files: [Int32] = []

    init(in directory: String) {
        for name in Files.entries(directory) {
            let file = open("\(directory)/\(name)", O_RDWR | O_NONBLOCK | O_CLOEXEC)
            if name.hasSuffix(".alive") { _ = flock(file, LOCK_EX | LOCK_NB) }
            files.append(file)
        }
    }

    deinit { end() }

    /// Ends all of them.
    func end() {
        for file in files {
            // A process that is being spawned may have a duplicate for a moment.
            _ = flock(file, LOCK_UN)
            close(file)
        }
        files = []
    }
}
