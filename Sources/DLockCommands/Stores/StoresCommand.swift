import ArgumentParser
import DistributedLocks
import LockStores

/// `dlock stores`.
struct StoresCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stores",
        abstract: "List the kinds of stores, or show the URL options of one.",
        usage: "dlock stores [<store>]",
        discussion: """
            Examples:
              dlock stores
              dlock stores redis

            URLs look like these:
              redis://db1,db2
              redis://db1?password-file=/etc/dlock/password
              zookeeper://zk1,zk2,zk3/locks
              postgres://app@db1:5432/shop
              kubernetes://shop
              /var/lib/dlock
              local

            dlock overwrites a password in --store, but the process list shows it for a moment, and in a wrapper \
            such as sudo. Rather set \
            \(passwordVariables.joined(separator: " or ")), or name a file with password-file.
            """
    )

    private static var passwordVariables: [String] {
        StoreRegistry.standard.recognizedKinds.compactMap(\.passwordVariable)
    }

    @Argument(help: "The name of a store, or the scheme of its URLs.")
    var store: String?

    func run() async throws {
        let registry = StoreRegistry.standard
        let list = StoreList(kinds: registry.kinds, columns: TextWidth.columns(1))
        let lines =
            if let store {
                list.page(of: try Self.kind(named: store, in: registry))
            } else {
                list.overview(disabled: registry.disabledStores)
            }
        lines.forEach(Console.line)
    }

    /// Finds a store by its name, a scheme, or a whole URL.
    static func kind(named text: String, in registry: StoreRegistry) throws -> StoreKind {
        let word = text.withoutUnseenEnds.prefix { $0 != ":" }.lowercased()
        let kinds = registry.recognizedKinds
        guard let kind = kinds.first(where: { words(for: $0).contains(word) }) else {
            // The text is not repeated: it may be a connection string with a password.
            let guess = Spelling.nearest(to: word, among: kinds.flatMap(words))
            let names = kinds.compactMap(\.schemes.first).joined(separator: ", ")
            let advice = guess.map { ". Did you mean '\($0)'?" } ?? "; the stores are \(names)"
            throw UsageError(message: "there is no such store\(advice)", command: Self.self)
        }
        if let store = registry.disabledStores.first(where: { $0.storeName == kind.name }) {
            throw DisabledStoreError(store: store, disabledStores: registry.disabledStores)
        }
        return kind
    }

    private static func words(for kind: StoreKind) -> [String] {
        kind.schemes + [kind.name.lowercased()] + (kind.name == StoreKind.file.name ? [StoreRegistry.local] : [])
    }
}
