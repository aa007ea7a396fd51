import SystemCLibrary

/// An open file of this process. The last reference closes it.
///
/// Every descriptor is close-on-exec. Only the methods use the number: once it has been closed, it may belong to
/// another file.
package final class Descriptor: Sendable {
    private let number: Int32

    private static let mostCreateRetries = 100

    /// Takes over a descriptor, and closes it at the end.
    private init(number: Int32) {
        self.number = number
    }

    deinit {
        _ = close(number)
    }

    /// Opens `path`, relative to `directory` unless that is `nil`. Symbolic links are not followed.
    ///
    /// - Parameters:
    ///   - path: The path.
    ///   - directory: The directory of a relative path; the current directory if `nil`.
    ///   - flags: How to open it, such as `O_RDONLY`.
    ///   - makeRoom: Called when the process has no free descriptor, to close some; then opening is tried once more.
    /// - Returns: The open file.
    /// - Throws: Why it cannot be opened.
    static func open(
        _ path: String,
        in directory: Descriptor? = nil,
        _ flags: Int32,
        makeRoom: (() -> Void)? = nil
    ) throws(PlatformErrno) -> Descriptor {
        let base = directory?.number ?? AT_FDCWD
        defer { withExtendedLifetime(directory) {} }
        do throws(PlatformErrno) {
            return try open(path, base, flags)
        } catch {
            guard let makeRoom, error.isOutOfDescriptors else { throw error }
            makeRoom()
            return try open(path, base, flags)
        }
    }

    private static func open(_ path: String, _ base: Int32, _ flags: Int32) throws(PlatformErrno) -> Descriptor {
        // On macOS, a caller that loses the race to create a file gets ENOENT. A retry opens the winner's file, unless
        // that has been removed again. If the directory is missing, every attempt fails.
        let canLoseRace = flags & O_CREAT != 0 && flags & O_EXCL == 0
        var retries = canLoseRace ? mostCreateRetries : 0
        while true {
            do throws(PlatformErrno) {
                return try openOnce(path, base, flags)
            } catch {
                guard error.code == ENOENT, retries > 0 else { throw error }
                retries -= 1
            }
        }
    }

    private static func openOnce(_ path: String, _ base: Int32, _ flags: Int32) throws(PlatformErrno) -> Descriptor {
        let mode: mode_t = 0o600
        return Descriptor(
            number: try PlatformErrno.check { openat(base, path, flags | O_CLOEXEC | O_NOFOLLOW, mode) }
        )
    }

    /// Opens a file of the system or of a setting for reading. It follows symbolic links, and does not wait for the
    /// writer of a pipe.
    static func openForReading(_ path: String) throws(PlatformErrno) -> Descriptor {
        Descriptor(number: try PlatformErrno.check { openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) })
    }

    /// Opens `path` as ``open(_:in:_:makeRoom:)`` does, for a file that is read often: reads do not update its access
    /// time, if the system allows that.
    static func openUntimed(
        _ path: String,
        in directory: Descriptor,
        _ flags: Int32,
        makeRoom: (() -> Void)? = nil
    ) throws(PlatformErrno) -> Descriptor {
        #if os(Linux) || os(Android)
            let untimed: Int32 = 0o1_000_000  // O_NOATIME, a macro that is not imported
            do throws(PlatformErrno) {
                return try open(path, in: directory, flags | untimed, makeRoom: makeRoom)
            } catch  where error.code != EPERM {
                throw error
            } catch {
                // Only the owner of a file may use this flag.
            }
        #endif
        return try open(path, in: directory, flags, makeRoom: makeRoom)
    }

    /// Whether the process can open this many more descriptors.
    func hasRoom(for count: Int) -> Bool {
        var copies: [Descriptor] = []
        for _ in 0..<count {
            guard let copy = try? PlatformErrno.check({ fcntl(number, F_DUPFD_CLOEXEC, 0) }) else { return false }
            copies.append(Descriptor(number: copy))
        }
        return true
    }

    /// Runs `body` with the number, which must not be kept.
    func withNumber<Result, Failure: Error>(
        _ body: (Int32) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try body(number)
    }

    /// Tries to lock the open file with `flock`; never blocks.
    ///
    /// The lock belongs to the open file description: duplicates in forked processes share it, and it ends with the
    /// last of them or with ``unlock()``.
    ///
    /// - Returns: `false` if another open file has a lock that excludes this one.
    func tryLock(exclusive: Bool) throws(PlatformErrno) -> Bool {
        do throws(PlatformErrno) {
            _ = try PlatformErrno.check { flock(number, (exclusive ? LOCK_EX : LOCK_SH) | LOCK_NB) }
            return true
        } catch  where error.code == EWOULDBLOCK {
            return false
        }
    }

    /// Ends the lock, for duplicates in forked processes too.
    func unlock() {
        _ = flock(number, LOCK_UN)
    }

    func setMode(_ mode: mode_t) throws(PlatformErrno) {
        _ = try PlatformErrno.check { fchmod(number, mode) }
    }

    /// The attributes of the file.
    func attributes() throws(PlatformErrno) -> stat {
        var info = stat()
        _ = try PlatformErrno.check { fstat(number, &info) }
        return info
    }

    /// The attributes of the entry `name` of this directory; `nil` if there is none. Symbolic links are not followed.
    func attributes(of name: String) throws(PlatformErrno) -> stat? {
        var info = stat()
        do throws(PlatformErrno) {
            _ = try PlatformErrno.check { fstatat(number, name, &info, AT_SYMLINK_NOFOLLOW) }
            return info
        } catch  where error.code == ENOENT {
            return nil
        }
    }

    /// Reads at `offset` of the file into `range` of `bytes`.
    ///
    /// - Returns: The number of bytes, less than asked for only at the end of the file.
    func read(into bytes: inout [UInt8], _ range: Range<Int>, at offset: Int) throws(PlatformErrno) -> Int {
        try bytes.withUnsafeMutableBufferPointer { buffer throws(PlatformErrno) in
            let target = UnsafeMutableBufferPointer(rebasing: buffer[range])
            var done = 0
            while done < target.count, let start = target.baseAddress {
                let count = try PlatformErrno.check {
                    pread(number, start + done, target.count - done, off_t(offset + done))
                }
                if count == 0 { break }
                done += count
            }
            return done
        }
    }

    /// Writes all of `bytes` at `offset` of the file.
    func write(_ bytes: [UInt8], at offset: Int) throws(PlatformErrno) {
        try bytes.withUnsafeBufferPointer { buffer throws(PlatformErrno) in
            var done = 0
            while done < buffer.count, let start = buffer.baseAddress {
                let count = try PlatformErrno.check {
                    pwrite(number, start + done, buffer.count - done, off_t(offset + done))
                }
                if count == 0 { throw PlatformErrno(code: ENOSPC) }
                done += count
            }
        }
    }

    /// Writes `bytes` to a file without offsets, in one call.
    func write(_ bytes: [UInt8]) {
        _ = try? PlatformErrno.check { writeBytes(number, bytes, bytes.count) }
    }

    /// Waits until the file, or the entries of the directory, would survive a power failure.
    func sync() throws(PlatformErrno) {
        #if canImport(Darwin)
            // On macOS, `fsync` does not flush the drive's cache.
            do throws(PlatformErrno) {
                _ = try PlatformErrno.check { fcntl(number, F_FULLFSYNC) }
                return
            } catch {
                let isUnsupported = [ENOTSUP, EOPNOTSUPP, ENOTTY, EINVAL].contains(error.code)
                guard isUnsupported else { throw error }
            }
        #endif
        _ = try PlatformErrno.check { fsync(number) }
    }

    /// Releases the file before the last reference ends: the number leads to `/dev/null` from now on.
    func hangUp() {
        guard let nothing = try? Self.open("/dev/null", O_RDWR) else { return }
        _ = dup2(nothing.number, number)
        _ = fcntl(number, F_SETFD, FD_CLOEXEC)
    }

    /// Truncates the file to `length` bytes, if the system allows it.
    func cut(to length: Int) {
        _ = ftruncate(number, off_t(length))
    }

    /// Sets both times of the file to now.
    ///
    /// One after the other: if both are set together, the kernel also wakes processes that watch the file for its
    /// removal.
    func touch() {
        #if os(Linux) || os(Android)
            // UTIME_NOW and UTIME_OMIT, macros that are not imported
            let (now, same) = (timespec(tv_sec: 0, tv_nsec: (1 << 30) - 1), timespec(tv_sec: 0, tv_nsec: (1 << 30) - 2))
            // Only the owner may set one alone.
            _ = futimens(number, [now, same]) == 0 ? futimens(number, [same, now]) : futimens(number, nil)
        #else
            _ = futimens(number, nil)
        #endif
    }

    /// Sets both times of the file to 1970.
    func age() {
        let times = [timespec(), timespec()]
        _ = futimens(number, times)
    }

    #if os(Linux) || os(Android)
        /// A descriptor by which the kernel reports changes of files.
        static func watchingFiles() throws(PlatformErrno) -> Descriptor {
            Descriptor(number: try PlatformErrno.check { inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC)) })
        }
    #endif

    /// Removes the entry `name` of this directory, if it exists.
    func remove(_ name: String) throws(PlatformErrno) {
        do throws(PlatformErrno) {
            _ = try PlatformErrno.check { unlinkat(number, name, 0) }
        } catch  where error.code == ENOENT {}
    }

    /// Renames the entry `name` of this directory, and replaces an entry with the new name.
    func rename(_ name: String, to newName: String) throws(PlatformErrno) {
        _ = try PlatformErrno.check { renameat(number, name, number, newName) }
    }

    /// The names of all entries of this directory except `.` and `..`.
    func entries() throws(PlatformErrno) -> [String] {
        let entries = try DirectoryEntries(of: self)
        var names: [String] = []
        while let name = entries.next() { names.append(name) }
        return names
    }
}

/// `write(2)`, which the methods of that name hide.
private func writeBytes(_ file: Int32, _ start: UnsafeRawPointer, _ count: Int) -> Int {
    write(file, start, count)
}

/// Identifies a file until it is removed or replaced.
package struct FileIdentity: Hashable, Sendable {
    let device: UInt64
    let number: UInt64

    /// The file that `info` describes.
    init(_ info: stat) {
        device = UInt64(truncatingIfNeeded: info.st_dev)
        number = UInt64(truncatingIfNeeded: info.st_ino)
    }
}

extension stat {
    /// The part of the mode with the kind of the file, such as `S_IFREG`.
    var kind: mode_t { st_mode & S_IFMT }

    /// Whether it is a regular file without the sticky bit, which cleaners remove when it is old.
    var isUnprotectedFile: Bool { kind == S_IFREG && st_mode & S_ISVTX == 0 }

    /// When the contents changed last, clamped to about 30,000 years around 1970: a file's owner can set any time.
    var modified: UnixTime {
        #if canImport(Darwin)
            let time = st_mtimespec
        #else
            let time = st_mtim
        #endif
        let limit: Int64 = 1_000_000_000_000
        let seconds = min(max(Int64(time.tv_sec), -limit), limit)
        return UnixTime(microseconds: seconds * 1_000_000 + Int64(time.tv_nsec) / 1_000)
    }
}
