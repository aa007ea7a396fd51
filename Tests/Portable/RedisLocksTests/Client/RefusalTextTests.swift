import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct RefusalTextTests {
    /// The name of a case of ``LockError``, a part of what it says, and what the server said.
    static let refusals: [(text: String, kind: String, advice: String)] = [
        ("NOAUTH HELLO must be called with the client already authenticated", "denied", "password"),
        (
            "WRONGPASS invalid username-password pair or user is disabled.", "denied",
            "user name or the password is wrong"
        ),
        (
            "NOPERM this user has no permissions to run the 'evalsha' command", "denied",
            "'evalsha' command; see the ACL rules"
        ),
        ("READONLY You can't write against a read only replica.", "unreachable", "replica"),
        ("OOM command not allowed when used memory > 'maxmemory'.", "storeFailed", "out of memory"),
        ("MISCONF Redis is configured to save RDB snapshots", "storeFailed", "cannot save its data"),
        ("NOREPLICAS Not enough good replicas to write.", "storeFailed", "too few replicas"),
        ("DENIED Redis is running in protected mode because", "storeFailed", "give its default user a password"),
        ("MOVED 866 10.0.0.1:6379", "unsupported", "cluster"), ("ASK 866 10.0.0.1:6379", "unsupported", "cluster"),
        ("CROSSSLOT Keys in request don't hash to the same slot", "unsupported", "hash tag"),
        ("ERR CROSSSLOT Keys in request don't hash to the same slot", "unsupported", "hash tag"),
        ("ERR max concurrent connections exceeded", "unreachable", "no room for another client"),
        ("NOPERM No permissions to access the '{max}:dlock:clients' key", "denied", "ACL rules"),
        ("ERR connection limit exceeded", "unreachable", "no room for another client"),
        ("ERR too many connections", "unreachable", "no room for another client"),
        ("LOADING Redis is loading the dataset in memory", "unreachable", "cannot answer now"),
        ("BUSY Redis is busy running a script.", "unreachable", "cannot answer now"),
        ("MASTERDOWN Link with MASTER is down", "unreachable", "cannot answer now"),
        ("ERR max number of clients reached", "unreachable", "no room for another client"),
        ("ERR The user executing the script can't run this command or subcommand script: x", "denied", "ACL rules"),
        ("NOPERM ACL failure in script: x", "denied", "ACL rules"),
        ("ERR ACL failure in script: x", "denied", "ACL rules"),
        ("ERR something else", "storeFailed", "a script"), ("", "storeFailed", "a script"),
    ]

    @Test(arguments: refusals)
    func `Each refusal has its kind, and says what to do`(_ text: String, _ kind: String, _ advice: String) {
        let error = RESPError(text: text).lockError(store: "redis://s", doing: "a script")
        #expect(error.kind == kind, "\(text) became \(error)")
        #expect("\(error)".contains(advice) && "\(error)".contains("redis://s"))
        let code = kind == "unsupported" ? nil : text.split(separator: " ").first
        #expect(error.cause == code.map { .server(code: String($0)) })
    }

    @Test func `Transient refusals and those of replicas are recognized`() {
        for text in [
            "LOADING x", "BUSY x", "MASTERDOWN x", "TRYAGAIN x", "CLUSTERDOWN x",
            "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)",
        ] {
            #expect(RESPError(text: text).isTransient)
        }
        for text in ["ERR LOADING", "OOM x", "NOPERM x", "READONLY x", "loading x", "NOPERM no '{max}:dlock:clients'"] {
            #expect(!RESPError(text: text).isTransient)
        }
        #expect(RESPError(text: "READONLY x").isReadOnly && !RESPError(text: "ERR READONLY").isReadOnly)
        let waiting = RESPError(text: "ERR WAIT cannot be used with replica instances. Please also note more.")
        #expect(waiting.isReadOnly && waiting.lockError(store: "s", doing: "x").kind == "unreachable")
    }

    @Test func `A request without a reply has an error that says why`() {
        #expect(RequestFailure.closed.lockError(store: "s") == .closed(store: "s"))
        #expect(RequestFailure.overdue.lockError(store: "s") == .unreachable(store: "s", reason: "no answer in time"))
        #expect(RequestFailure.notSent("x").lockError(store: "s") == .unreachable(store: "s", reason: "x"))
        #expect(RequestFailure.refused("too many").lockError(store: "s").kind == "storeFailed")
        #expect("\(RequestFailure.unanswered("x").lockError(store: "s"))".contains("x"))
    }
}
