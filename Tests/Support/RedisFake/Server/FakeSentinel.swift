import TestSupport

/// The state of a fake Redis server that acts as a sentinel. It keeps naming the primary that it knows until
/// `learnPrimary` is called, so tests can make sentinels lag and disagree.
///
/// Servers are known by their index, and server N has the host name "sN". `redis.heads[0]` is the true primary.
struct FakeSentinel {
    static let primaryName = "main"

    /// The server that it calls the primary; `nil` after `SENTINEL REMOVE`.
    var primary: Int? = 0
    /// The number of failovers that it knows of.
    var epoch = 0
    /// Whether it reports TILT mode, in which a real sentinel distrusts its own timing.
    var isTilted = false
    /// Whether it learns of a new primary from an operator (`SENTINEL REMOVE`, `SENTINEL MONITOR`), and not by a
    /// failover.
    var hasOperator = false
}

extension FakeInstance {
    /// Updates this sentinel to the current primary, and notifies its clients if the primary has changed.
    func learnPrimary() {
        guard let former = sentinel?.primary, former != redis.heads[0] else { return }
        sentinel?.epoch = redis.promotions
        guard sentinel?.hasOperator == false else { return monitor(redis.heads[0]) }
        sentinel?.primary = redis.heads[0]
        let text = "\(FakeSentinel.primaryName) s\(former) 6379 s\(redis.heads[0]) 6379"
        _ = publish(.init(word: text), on: .init(word: "+switch-master"))
    }

    fileprivate func monitor(_ server: Int) {
        sentinel?.primary = server
        let text = "master \(FakeSentinel.primaryName) s\(server) 6379 quorum 2"
        _ = publish(.init(word: text), on: .init(word: "+monitor"))
    }
}

extension FakeCommand {
    /// The command `SENTINEL`. An arity of -2 means at least two words, as in Redis.
    static var sentinel: FakeCommand {
        FakeCommand("sentinel", -2, [.whileLoading, .notInScripts]) { call in
            guard let sentinel = call.instance.sentinel else { throw FakeRefusal("ERR unknown command 'SENTINEL'") }
            let isWatched = call.option(2) == FakeSentinel.primaryName && sentinel.primary != nil
            switch call.option(1) {
            case "myid": return .text("id\(call.instance.index)")
            case "get-master-addr-by-name":
                guard isWatched, let primary = sentinel.primary else { return .null }
                return .array([.text("s\(primary)"), .text("6379")])
            case "sentinels" where !isWatched, "remove" where !isWatched, "master" where !isWatched,
                "replicas" where !isWatched:
                throw FakeRefusal("ERR No such master with that name")
            case "master": return .map(["flags", "master", "config-epoch", "\(sentinel.epoch)"].map { .text($0) })
            case "replicas":
                let replicas = call.instance.redis.members(of: 0).filter { $0.index != sentinel.primary }
                return .array(replicas.map { .map([.text("flags"), .text($0.isRunning ? "slave" : "s_down,slave")]) })
            case "remove":
                call.instance.sentinel?.primary = nil
                return .ok
            case "monitor":
                guard !isWatched, let server = Int(call.option(3).dropFirst()) else {
                    throw FakeRefusal("ERR Duplicate master name.")
                }
                call.instance.monitor(server)
                return .ok
            case "sentinels":
                return .array(
                    call.instance.redis.sentinels.filter { $0 !== call.instance }.map { peer in
                        .map(["ip", "s\(peer.index)", "port", "6379", "runid", "id\(peer.index)"].map { .text($0) })
                    }
                )
            default: throw FakeRefusal.syntax
            }
        }
    }
}
