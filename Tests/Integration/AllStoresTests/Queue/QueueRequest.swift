import DistributedLocks
import DistributedLocksTesting

/// One step of a sequence that each queue gets. Claims are numbered in the order of their requests.
enum QueueRequest: Hashable, Sendable {
    enum Manner: Hashable, Sendable {
        case waiting
        case notWaiting
        case goingNext
    }

    case acquire(claim: Int, LockMode, Manner)
    /// Releases a holder, or withdraws a waiter.
    case release(claim: Int)
    /// Downgrades a writer, or upgrades a reader.
    case changeMode(claim: Int)
    /// Of that claim, or of every holder.
    case forceRelease(claim: Int?)

    /// A sequence depends on its seed alone, and never on a store's answers.
    static func sequence(seed: UInt64, length: Int) -> [QueueRequest] {
        var random = SeededGenerator(seed: seed)
        let modes = mixesOfModes[Int(seed) % mixesOfModes.count]
        let manners: [Manner] = [.waiting, .waiting, .waiting, .waiting, .notWaiting, .goingNext]
        var openClaims: [Int] = []
        var claimCount = 0
        return (0..<length).map { _ in
            let choice = Int.random(in: 0..<100, using: &random)
            if openClaims.isEmpty || choice < 50 && openClaims.count < maximumOpenClaims {
                let claim = claimCount
                claimCount += 1
                openClaims.append(claim)
                let mode = modes.randomElement(using: &random) ?? .exclusive
                return .acquire(claim: claim, mode, manners.randomElement(using: &random) ?? .waiting)
            }
            // The smaller of two draws prefers the oldest claims, which are the holders.
            let draws = (0..<2).map { _ in Int.random(in: openClaims.indices, using: &random) }
            let index = draws.min() ?? 0
            switch choice {
            case ..<82: return .release(claim: openClaims.remove(at: index))
            case ..<92: return .changeMode(claim: openClaims[index])
            case ..<97: return .forceRelease(claim: openClaims[index])
            default: return .forceRelease(claim: nil)
            }
        }
    }

    private static let maximumOpenClaims = 8
    private static let mixesOfModes: [[LockMode]] = [
        [.exclusive],
        [.exclusive, .shared, .shared],
        [.permit(of: 2)],
        [.exclusive, .shared, .permit(of: 2), .permit(of: 2), .permit(of: 3)],
    ]
}
