import DistributedLocks
import LockStores
import NetworkSupport

@testable import RedisLocks
@testable import ZooKeeperLocks

extension FuzzTarget {
    /// Texts that name a store: what is read and written again is the same store, and what is refused is refused in
    /// words.
    static let urls = FuzzTarget(name: "urls") { bytes in
        let text = String(decoding: bytes, as: UTF8.self)
        // That would read files.
        guard !text.contains("password-file") else { return }
        guard let store = try read(text) else { return }
        // The root folder is refused when the store is opened, and its URL at once.
        guard store.url != "file:///" else { return }
        guard let again = try read(store.url) else {
            // The password itself is not written.
            return try require(store.hasWrittenPassword || text.contains("@"), "what was written is read")
        }
        try require(again.url.utf8.elementsEqual(store.url.utf8), "what was read again is written the same")
        try require(!again.hasWrittenPassword, "no password is written")
        // The registry trims the text, and the configurations do not.
        try compare(text.withoutUnseenEnds, store.url, as: RedisConfiguration.self)
        try compare(text.withoutUnseenEnds, store.url, as: ZooKeeperConfiguration.self)
    }

    /// URLs with a password: it is never shown. The zero byte separates what is around it.
    static let secrets = FuzzTarget(name: "secrets") { bytes in
        var input = Input(bytes)
        let schemes = [
            "redis", "rediss", "zookeeper", "zookeepers", "redis+unix", "REDIS", "postgres", "jdbc:postgresql", "file",
            "memory", "redsi",
        ]
        let scheme = schemes[Int(input.choice()) % schemes.count]
        let parts = input.parts(atMost: 3).map { String(decoding: $0, as: UTF8.self) }
        let before = String(parts[0].filter { !"/?#:".contains($0) })
        let behind = String((parts.count > 1 ? parts[1] : "").filter { !"/?#".contains($0) })
        let rest = parts.last ?? ""
        guard !rest.contains("password-file") else { return }
        let text = "\(scheme)://\(before):\(secret)\(behind)@\(rest)"
        switch Result(catching: { () throws(LockError) in
            try StoreRegistry.standard.store(at: text, environment: environment)
        }) {
        // The URLs of other schemes have no passwords.
        case .success(let store) where schemes.prefix(8).contains(scheme): try hide(store.url)
        case .failure(let error) where schemes.prefix(8).contains(scheme): try hide("\(error)")
        default: break
        }
        if let configuration = try? RedisConfiguration(url: text) { try hide("\(configuration)\(configuration.label)") }
        if let configuration = try? ZooKeeperConfiguration(url: text) {
            try hide("\(configuration)\(configuration.label)")
        }
    }

    private static let secret = "S3cr3t"

    private static func hide(_ text: String) throws {
        try require(!text.contains(secret), "the password is not in \"\(text)\"")
    }

    private static func environment(_ name: String) -> String? { name == "SECRET" ? "word" : nil }

    private static func read(_ text: String) throws -> NamedStore? {
        do {
            return try StoreRegistry.standard.store(at: text, environment: environment)
        } catch {
            guard case .invalid(let reason) = error else { throw error }
            try require(!reason.isEmpty, "an error says what is wrong")
            return nil
        }
    }

    private static func compare<Kind: ServerConfiguration & Equatable>(_ text: String, _ written: String, as: Kind.Type)
        throws
    {
        guard var one = try? Kind(url: text, fallbackPasswordVariable: nil, environment: environment),
            var other = try? Kind(url: written, fallbackPasswordVariable: nil, environment: environment)
        else { return }
        try require(one.credentials?.user == other.credentials?.user, "the user stays the same")
        (one.credentials, other.credentials) = (nil, nil)
        try require(one == other, "the configuration stays the same")
    }
}
