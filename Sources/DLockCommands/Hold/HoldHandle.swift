import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The script's descriptor, whose life is that of the hold.
struct HoldHandle: Sendable {
    /// The process that others see as the holder.
    struct Script {
        let processID: Int32
        let name: String
        /// Whether it has the descriptor, or only `dlock hold` itself has.
        let hasDescriptor: Bool
        let mark: HoldMark
    }

    /// A keeper that takes longer is stopped, or its store has an outage.
    private static let longestRelease = Duration.seconds(10)

    let descriptor: Int32
    /// Whether the file belongs to the user of this process.
    let isOwnFile: Bool

    /// Call it before this process opens a file, which could get the same number.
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
        return Script(
            processID: processID,
            name: ByteString(cString: name).text,
            hasDescriptor: dlock_keeper_has_caller(),
            mark: HoldMark(offset: dlock_keeper_offset())
        )
    }

    /// Whether the keeper of another hold on this file is releasing its lock.
    var hasRelease: Bool { dlock_keeper_sees_release() }

    /// Waits for the end of such releases, for at most ``longestRelease``.
    func awaitRelease(clock: LeaseClock) async throws {
        let deadline = clock.now.advanced(by: Self.longestRelease)
        while hasRelease, clock.now < deadline {
            try await clock.sleep(for: .milliseconds(2))
        }
    }

    /// Ends the hold, if there is one, and blocks until its keeper has released the lock.
    func release() throws(HoldError) {
        var wasLost = false
        let error = dlock_hold_release(descriptor, &wasLost)
        guard error == 0 else { throw .unlockableFile(descriptor: descriptor, errno: error) }
        if wasLost { throw .lost(descriptor: descriptor) }
    }
}
