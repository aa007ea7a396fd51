import ArgumentParser
import LockStores

/// `dlock stores`.
struct StoresCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stores",
        abstract: "List the kinds of stores, and the options of their URLs.",
        discussion: """
            Examples of stores:
              redis://db1,db2
              redis://db1?password-file=/etc/dlock/password
              zookeeper://zk1,zk2,zk3/locks
              postgres://app@db1:5432/shop
              kubernetes://shop
              /var/lib/dlock

            Do not write a password into the URL: other users can see it in the process list. Set \
            \(StoreRegistry.standard.passwordVariables.joined(separator: " or ")), or name a file with password-file.
            """
    )

    func run() async throws {
        StoreList(kinds: StoreRegistry.standard.kinds, columns: TextWidth.columns(1)).lines.forEach(Console.line)
    }
}
