import Synchronization
import SystemCLibrary

/// An open lock file, and the short critical sections in which its queue is read and changed.
///
/// The file's *guard* is a `flock` on it. It is held only for the few system calls of one section, not for as long as
/// the lock itself.
final class LockFile: Sendable {
    /// The outcome of a section.
    enum GuardedResult<Result: Sendable>: Sendable {
        case done(Result)
        /// Another process is in a section of this file.
        case busy
        /// The file has been removed meanwhile; open it again.
        case removed
        /// The file has no queue, and its name is not known.
        case empty
    }

    /// The name of the file in the directory of lock files.
    let fileName: String
    /// Identifies the file.
    let identity: FileIdentity
    private let name: LockName?
    private let directory: LockDirectory
    private let file: Descriptor
    /// The first page. Its mutex also excludes the threads of this process, which share the guard.
    private let page: Mutex<[UInt8]>

    private init(file: Descriptor, identity: FileIdentity, fileName: String, name: LockName?, directory: LockDirectory)
    {
        self.file = file
        self.identity = identity
        self.fileName = fileName
        self.name = name
        self.directory = directory
        page = Mutex([UInt8](repeating: 0, count: QueuePage.size))
    }

    /// Opens the file of `name`.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - directory: Where the file is.
    ///   - creating: Whether to make it if there is none.
    ///   - makeRoom: Called when the process has no free descriptor, to close some.
    /// - Returns: `nil` if there is none and it is not to be created.
    /// - Throws: Why it cannot be opened.
    static func open(
        _ name: LockName,
        in directory: LockDirectory,
        creating: Bool,
        makeRoom: @escaping () -> Void
    ) throws(LockError) -> LockFile? {
        try open(LockFileName.encode(name), of: name, in: directory, creating: creating, makeRoom: makeRoom)
    }

    /// Opens a lock file, and takes the name of the lock from it.
    static func open(fileName: String, in directory: LockDirectory) throws(LockError) -> LockFile? {
        try open(fileName, of: nil, in: directory, creating: false, makeRoom: {})
    }

    private static func open(
        _ fileName: String,
        of name: LockName?,
        in directory: LockDirectory,
        creating: Bool,
        makeRoom: @escaping () -> Void
    ) throws(LockError) -> LockFile? {
        do throws(PlatformErrno) {
            let flags = O_RDWR | (creating ? O_CREAT : 0)
            let file = try directory.open(fileName, in: directory.locks, flags, makeRoom: makeRoom)
            let info = try file.attributes()
            guard info.kind == S_IFREG else { throw PlatformErrno(code: EINVAL) }
            try directory.repairMode(of: file, info)
            let identity = FileIdentity(info)
            return LockFile(file: file, identity: identity, fileName: fileName, name: name, directory: directory)
        } catch {
            if error.code == ENOENT, !creating { return nil }
            throw directory.explain(error, trying: "open", directory.path(ofLock: fileName))
        }
    }

    /// Runs `change` on the queue while no other process does, and writes the result. Never blocks for long.
    ///
    /// If the process is killed at any moment, the queue stays consistent.
    ///
    /// - Parameters:
    ///   - checksPlace: Whether to check that the file still exists; a session that holds the lock need not.
    ///   - isAlive: Whether a session lives. A file in the former format is refused until none of its sessions lives.
    ///   - change: Changes the queue, and has the name.
    /// - Returns: The result of `change`, or the reason why it did not run.
    /// - Throws: The error of `change`, or the reason why the file cannot be read or written. The queue is unchanged
    ///   then, or as after some of the steps.
    func attempt<Result: Sendable>(
        checksPlace: Bool = true,
        isAlive: (SessionID) -> Bool,
        _ change: (inout FileQueue, LockName) throws(LockError) -> Result
    ) throws(LockError) -> GuardedResult<Result> {
        try guarded(checksPlace: checksPlace, isAlive) { queue throws(LockError) in
            guard var opened = queue.take() else { return .empty }
            defer { queue = opened }
            let name = try checkedName(opened)
            let result = try change(&opened, name)
            try opened.commit()
            return .done(result)
        }
    }

    /// Removes the file if its lock has neither holders nor waiters.
    ///
    /// - Parameter raise: Called before the removal with the last token; returns whether the token has been stored
    ///   elsewhere.
    /// - Returns: Whether the file is removed.
    /// - Throws: Why it cannot be read or removed.
    func removeIfIdle(
        keeping raise: (FencingToken) throws(LockError) -> Bool
    ) throws(LockError) -> Bool {
        let attempt = try guarded(checksPlace: true, { _ in true }) { queue throws(LockError) -> GuardedResult<Bool> in
            if let queue {
                guard queue.control.isIdle else { return .done(false) }
                if !queue.isNew {
                    guard try raise(queue.control.lastToken) else { return .done(false) }
                }
            }
            try directory.trying("remove", fileName) { () throws(PlatformErrno) in try directory.locks.remove(fileName)
            }
            return .done(true)
        }
        return switch attempt {
        case .done(let isGone): isGone
        case .removed: true
        case .busy, .empty: false
        }
    }

    /// Whether the file has been removed, and is only open here.
    var isRemoved: Bool { (try? file.attributes()).map { $0.st_nlink == 0 } ?? false }

    var modified: UnixTime? { try? file.attributes().modified }

    /// Protects the file from cleaners, for a time in which no process touches it.
    func protectFromCleaners() {
        directory.protectFromCleaners(file)
    }

    /// Touches the file.
    func touch() {
        file.touch()
    }

    private func guarded<Result: Sendable>(
        checksPlace: Bool,
        _ isAlive: (SessionID) -> Bool,
        _ body: (inout FileQueue?) throws(LockError) -> GuardedResult<Result>
    ) throws(LockError) -> GuardedResult<Result> {
        try page.withLock { page throws(LockError) in
            let isMine = try directory.trying("lock", fileName) { () throws(PlatformErrno) in
                try file.tryLock(exclusive: true)
            }
            guard isMine else { return .busy }
            defer { file.unlock() }
            if checksPlace {
                guard let info = try? file.attributes(), info.st_nlink > 0 else { return .removed }
            }
            var length = try fill(&page, at: 0)
            if length == QueuePage.size, let former = try formerContent(page) {
                if let live = former.participants.first(where: { isAlive($0.session) }) {
                    let process = live.processID.map { "process \($0)" } ?? "a process"
                    throw failure("is in use by \(process) \(LockError.olderProcessText)")
                }
                guard try TokenFloor(in: directory).raise(to: former.lastToken) else { return .busy }
                file.cut(to: 0)
                length = 0
            }
            if length < QueuePage.size {
                guard length == 0 else { throw damaged() }
                for index in page.indices { page[index] = 0 }
            }
            guard !QueuePage(bytes: page).isOfNewerVersion else {
                throw failure("was written by a newer version of this package; upgrade this program")
            }
            var queue = try FileQueue(QueuePage(bytes: page), name: name, in: self)
            return try body(&queue)
        }
    }

    /// Fills `bytes`, as far as the file goes.
    private func fill(_ bytes: inout [UInt8], at offset: Int) throws(LockError) -> Int {
        try directory.trying("read", fileName) { () throws(PlatformErrno) in
            try file.read(into: &bytes, bytes.indices, at: offset)
        }
    }

    /// The content of a file in the former format; `nil` if it has another one.
    private func formerContent(_ page: [UInt8]) throws(LockError) -> FormerLockFile? {
        guard QueuePage(bytes: page).magic == FormerLockFile.magic else { return nil }
        var slots = [[UInt8]](repeating: [UInt8](repeating: 0, count: FormerLockFile.slotSize), count: 2)
        for index in slots.indices { _ = try fill(&slots[index], at: index * FormerLockFile.slotSize) }
        guard let content = FormerLockFile(slots: slots) else { throw damaged() }
        return content
    }

    private func checkedName(_ queue: FileQueue) throws(LockError) -> LockName {
        guard let name else {
            guard let found = try? LockName(bytes: queue.header.name) else { throw damaged() }
            return found
        }
        guard queue.header.name.elementsEqual(name.text.utf8) || queue.header.name == name.bytes else {
            let other = String(decoding: queue.header.name, as: UTF8.self)
            throw failure(
                """
                belongs to another lock, "\(other)", whose long name leads to the same file as "\(name)"; \
                rename one of the two
                """
            )
        }
        return name
    }
}

// MARK: - Pages

extension LockFile: FileQueue.Pages {
    func read(_ page: UInt64, into bytes: inout [UInt8]) throws(LockError) -> Bool {
        guard page < 1 << 32 else { return false }
        return try fill(&bytes, at: Int(page) * QueuePage.size) == QueuePage.size
    }

    func write(_ bytes: [UInt8], at page: UInt64) throws(LockError) {
        try directory.trying("write", fileName) { () throws(PlatformErrno) in
            try file.write(bytes, at: Int(page) * QueuePage.size)
        }
    }

    func cut() {
        file.cut(to: QueuePage.size)
    }

    func full() -> LockError {
        .storeFailed(
            store: directory.label,
            reason:
                "the queue of \(excerpt(directory.path(ofLock: fileName))) is full: too many requests wait for this lock"
        )
    }

    func damaged() -> LockError {
        failure(LockError.damagedFileText)
    }

    /// An error that begins with the path of the file.
    private func failure(_ reason: String) -> LockError {
        .storeFailed(store: directory.label, reason: "\(excerpt(directory.path(ofLock: fileName))) \(reason)")
    }
}
