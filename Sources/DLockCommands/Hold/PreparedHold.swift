import CDLockChild
import DistributedLocks
import SystemCLibrary

/// Phase 1 of a ``Keeper``, the background process that holds the lock of `dlock hold --fd N` for a shell script: the
/// script has been found among the ancestors, and the lock is not held yet.
///
/// This value exists only if the keeper could end the script's processes on a loss of the lock. It owns the keeper's
/// state in C, and hands that on to phase 2, ``HeldWork``.
struct PreparedHold: Sendable {
    /// How long to wait for the release by another keeper. One that takes longer is stopped, or its store has an
    /// outage.
    private static let longestRelease = Duration.seconds(10)

    let keeper: dlock_keeper
    let descriptor: Int32
    let script: HoldHandle.Script

    /// Finds the script that has opened `handle`. `random` picks the bytes of that file which this hold locks.
    init(_ handle: HoldHandle, random: RandomSource) throws {
        descriptor = handle.descriptor
        var keeper = dlock_keeper()
        var error: Int32 = 0
        switch dlock_keeper_prepare(descriptor, random.next(), &keeper, &error) {
        case dlock_hold_obstacle_none: break
        case dlock_hold_obstacle_file: throw HoldError.unlockableFile(descriptor: descriptor, errno: error)
        case dlock_hold_obstacle_in_use: throw HoldError.inUse(descriptor: descriptor)
        case dlock_hold_obstacle_script: throw HoldError.scriptOutOfReach
        case dlock_hold_obstacle_memory: throw ChildLaunchError.system(errno: ENOMEM)
        default: throw HoldError.unsupportedSystem
        }
        guard keeper.has_caller else { throw HoldError.unusable(descriptor: descriptor, .notInScript) }
        self.keeper = keeper

        // The name stays short enough for a label, even if each byte becomes a replacement character.
        var name = [CChar](repeating: 0, count: 80)
        dlock_keeper_script_name(keeper, &name, name.count)
        script = HoldHandle.Script(
            processID: keeper.script,
            name: ByteString(cString: name).text,
            seemsAtPrompt: keeper.seems_at_prompt,
            mark: HoldMark(offset: keeper.offset)
        )
    }

    /// Replaces the command line, so that the script's `pgrep -f NAME` does not find the waiting keeper.
    func hideArguments() { dlock_keeper_hide_arguments() }

    /// Whether the keeper of another hold on this file is releasing its lock.
    var seesRelease: Bool { dlock_keeper_sees_release(keeper) }

    /// Waits until no other keeper of this file is releasing its lock, for at most ``longestRelease``.
    func awaitRelease(clock: LeaseClock) async throws {
        let deadline = clock.now.advanced(by: Self.longestRelease)
        while seesRelease, clock.now < deadline {
            try await clock.sleep(for: .milliseconds(2))
        }
    }
}
