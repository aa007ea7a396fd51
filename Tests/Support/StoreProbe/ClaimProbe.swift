import DistributedLocks
import Synchronization
import SystemCLibrary

/// Makes claims on a file store itself, without a service that renews them.
///
/// ```
/// acquire KEY NAME MODE  asked KEY, granted KEY TOKEN, lost KEY REASON, failed KEY ERROR; MODE is exclusive, shared or a limit
/// release KEY            released KEY RESULT
/// status NAME            status HOLDERS WAITERS
/// exhaust                takes all free descriptors; exhausted
/// relieve                gives those descriptors back; relieved
/// ```
final class ClaimProbe: Sendable {
    let store: FileStore
    private let descriptors = Mutex<[Int32]>([])
    private let claims = Mutex<[String: (LockClaim, Task<Void, Never>)]>([:])

    init(_ store: FileStore) {
        self.store = store
    }

    func obey(_ words: [String]) async throws {
        switch words.first {
        case "acquire" where words.count == 4:
            try acquire(words[1], try LockName(words[2]), mode(words[3]))
        case "release" where words.count == 2:
            guard let (claim, task) = claims.withLock({ $0.removeValue(forKey: words[1]) }) else { return }
            task.cancel()
            await task.value
            Output.say("released \(words[1]) \(try await store.release(claim))")
        case "status" where words.count == 2:
            let status = try await store.status(of: try LockName(words[1]))
            Output.say("status \(status.holders.count) \(status.waiters.count)")
        case "exhaust":
            descriptors.withLock { all in
                while true {
                    let descriptor = open("/dev/null", O_RDONLY)
                    guard descriptor >= 0 else { break }
                    all.append(descriptor)
                }
            }
            Output.say("exhausted")
        case "relieve":
            for descriptor in descriptors.withLock({ $0 }) { close(descriptor) }
            Output.say("relieved")
        default:
            Output.say("what?")
        }
    }

    private func acquire(_ key: String, _ name: LockName, _ mode: LockMode) throws {
        let claim = LockClaim(name: name, mode: mode, owner: OwnerID(from: .system))
        let request = LockRequest(
            claim: claim,
            holder: FileStoreLoad.holder,
            ttl: .seconds(30),
            waitLimit: .unlimited,
            onQueued: { _ in Output.say("asked \(key)") }
        )
        let task = Task { [store] in
            do {
                guard case .granted(let grant) = try await store.acquire(request) else { return }
                Output.say("asked \(key)")
                Output.say("granted \(key) \(grant.token)")
                grant.lossSignal?.listen { Output.say("lost \(key) \($0)") }
            } catch {
                Output.say("failed \(key) \(error)")
            }
        }
        claims.withLock { $0[key] = (claim, task) }
    }

    private func mode(_ word: String) -> LockMode {
        if let limit = Int(word) { return .permit(of: limit) }
        return word == "shared" ? .shared : .exclusive
    }
}
