import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The script's descriptor, whose life is that of the hold.
struct HoldHandle: Sendable {
    /// The process that others see as the holder.
    struct Script {
        let processID: Int32
        let name: String
    }

    let descriptor: Int32

    /// Call it before this process opens a file, which could get the same number.
    init(_ descriptor: Int32) throws(HoldError) {
        var info = stat()
        let isFile = fstat(descriptor, &info) == 0 && info.st_mode & S_IFMT == S_IFREG
        guard isFile, fcntl(descriptor, F_GETFL) & (O_WRONLY | O_RDWR) != 0 else {
            throw .notWritableFile(descriptor: descriptor)
        }
        self.descriptor = descriptor
    }

    /// Makes this process the keeper, if it can protect the script.
    func prepare(random: RandomSource) throws(HoldError) -> Script {
        var error: Int32 = 0
        switch dlock_keeper_prepare(descriptor, random.next(), &error) {
        case dlock_hold_obstacle_none: break
        case dlock_hold_obstacle_file: throw .unlockableFile(descriptor: descriptor, errno: error)
        case dlock_hold_obstacle_in_use: throw .inUse(descriptor: descriptor)
        case dlock_hold_obstacle_script: throw .scriptOutOfReach
        default: throw .unsupportedSystem
        }
        // Short enough for a label, even if each byte becomes a replacement character.
        var name = [CChar](repeating: 0, count: 80)
        let processID = dlock_keeper_script(&name, name.count)
        return Script(processID: processID, name: ByteString(cString: name).text)
    }

    /// Ends the hold, if there is one, and blocks until its keeper has released the lock.
    func release() throws(HoldError) {
        var wasLost = false
        let error = dlock_hold_release(descriptor, &wasLost)
        guard error == 0 else { throw .unlockableFile(descriptor: descriptor, errno: error) }
        if wasLost { throw .lost(descriptor: descriptor) }
    }
}
