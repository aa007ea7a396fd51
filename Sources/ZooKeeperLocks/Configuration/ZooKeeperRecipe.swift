import DistributedLocks

/// The lock recipe, which decides the names of contender nodes. The nodes of all recipes are always recognized.
public enum ZooKeeperRecipe: String, CaseIterable, Hashable, Sendable {
    /// As Apache Curator writes them: exclusive claims as its `InterProcessMutex`, shared ones as the readers of its
    /// `InterProcessReadWriteLock`, and permits as its `InterProcessSemaphoreV2`.
    case curator
    /// As Apache Curator writes them for its `InterProcessReadWriteLock`, whose users ignore the nodes of an
    /// `InterProcessMutex`: exclusive claims are its writers. Permits are as with ``curator``.
    case curatorReadWrite = "curator-rw"
    /// As Apache Curator writes them for its `LeaderLatch`, whose users ignore all other nodes: for elections, which
    /// are exclusive locks. There are no shared claims and no permits.
    case curatorLatch = "curator-latch"
    /// As kazoo writes them for its `Lock`, `ReadLock` and `WriteLock`.
    case kazoo
    /// As kazoo writes them for its `Semaphore`, whose permits would exclude its locks of the same name: for permits,
    /// and for exclusive claims, which exclude all permits. There are no shared claims.
    case kazooSemaphore = "kazoo-semaphore"
    /// Two nodes for each claim, one of each kind, for locks that are shared with both Curator and kazoo.
    case both
}

extension ZooKeeperRecipe {
    /// Whether the nodes of locks stay when no lock is held: a `Lock` of kazoo expects the node that it has once made.
    var keepsDirectories: Bool { [.kazoo, .kazooSemaphore, .both].contains(self) }

    /// How locks can be claimed.
    var modes: Set<LockMode.Kind> {
        switch self {
        case .curator, .curatorReadWrite: Self.allModes
        case .curatorLatch: Self.electionModes
        case .kazoo, .both: Self.lockModes
        case .kazooSemaphore: Self.semaphoreModes
        }
    }

    private static let allModes = Set(LockMode.Kind.allCases)
    private static let electionModes: Set<LockMode.Kind> = [.exclusive]
    private static let lockModes: Set<LockMode.Kind> = [.exclusive, .shared]
    private static let semaphoreModes: Set<LockMode.Kind> = [.exclusive, .permit]
}
