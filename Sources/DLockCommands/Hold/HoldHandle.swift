import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The descriptor that a script passes to `dlock hold --fd` and `dlock release --fd`.
///
/// A background process, the keeper, holds the lock until the last copy of this descriptor is closed. The keeper learns
/// of that through byte locks on the file, which the kernel drops at the last close. So the descriptor must be a
/// regular file that is open for writing.
struct HoldHandle: Sendable {
    /// The process that others see as the holder.
    struct Script {
        let processID: Int32
        let name: String
        /// Whether a shell with the descriptor seems to be at its prompt. Only a warning may depend on this guess.
        let seemsAtPrompt: Bool
        /// The offset of the hold's locked byte, by which an operator finds the processes that have the descriptor.
        let mark: HoldMark
    }

    let descriptor: Int32
    /// Whether the file belongs to the user of this process.
    let isOwnFile: Bool

    /// Checks the descriptor. Call it before this process opens a file, which could take the place of a closed one.
    init(_ descriptor: Int32) throws(HoldError) {
        var info = stat()
        guard fstat(descriptor, &info) == 0 else { throw .unusable(descriptor: descriptor, .closed) }
        let kind = info.st_mode & S_IFMT
        guard kind != S_IFDIR else { throw .unusable(descriptor: descriptor, .folder) }
        guard kind == S_IFREG else { throw .unusable(descriptor: descriptor, .specialFile) }
        let isWritable = fcntl(descriptor, F_GETFL) & (O_WRONLY | O_RDWR) != 0
        guard isWritable else { throw .unusable(descriptor: descriptor, .readOnly) }
        self.descriptor = descriptor
        isOwnFile = info.st_uid == geteuid()
    }

    /// Ends the hold, if there is one, and blocks until its keeper has released the lock. Throws `lost` if the lock was
    /// lost before the release.
    func release() throws(HoldError) {
        var wasLost = false
        let error = dlock_hold_release(descriptor, &wasLost)
        guard error == 0 else { throw .unlockableFile(descriptor: descriptor, errno: error) }
        if wasLost { throw .lost(descriptor: descriptor) }
    }
}
