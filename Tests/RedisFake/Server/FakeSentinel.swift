import TestSupport

/// What a server knows that is a sentinel.
struct FakeSentinel {
    static let primaryName = "main"

    /// The server that it calls the primary.
    var primary = 0
    var isTilted = false
}

extension FakeInstance {
    /// A sentinel learns which server is the primary, and tells its clients if that is news.
    func learnPrimary() {
        guard let former = sentinel?.primary, former != redis.heads[0] else { return }
        sentinel?.primary = redis.heads[0]
        let text = "\(FakeSentinel.primaryName) s\(former) 6379 s\(redis.heads[0]) 6379"
        _ = publish(.init(word: text), on: .init(word: "+switch-master"))
    }
}

extension FakeCommand {
    /// The questions to a sentinel.
    static var sentinel: FakeCommand {
        FakeCommand("sentinel", -2, [.whileLoading, .notInScripts]) { call in
            guard let sentinel = call.instance.sentinel else { throw FakeRefusal("ERR unknown command 'SENTINEL'") }
            switch call.option(1) {
            case "myid": return .text("id\(call.instance.index)")
            case "get-master-addr-by-name": return .array([.text("s\(sentinel.primary)"), .text("6379")])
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
