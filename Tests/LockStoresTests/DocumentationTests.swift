import DistributedLocks
import Foundation
import LockStores
import TestSupport
import Testing

/// The tables of options in the documentation are the tables that URLs are read by.
@Suite struct DocumentationTests {
    private static func table(_ kind: StoreKind) -> String {
        let rows = kind.options.map { option in
            "| `\(option.name)=\(option.example)` | \(option.takes) | \(option.usual ?? "") | \(option.meaning) |"
        }
        return (["| option, for example | takes | if not given | meaning |", "|---|---|---|---|"] + rows)
            .joined(separator: "\n")
    }

    @Test(arguments: [
        ("redis", "docs/redis.md"), ("zookeeper", "docs/zookeeper.md"), ("postgres", "docs/postgres-connection.md"),
    ])
    func `The table of options in a page is the one that URLs are read by`(_ scheme: String, _ page: String) throws {
        let text = try String(contentsOfFile: "\(PackageRoot.path)/\(page)", encoding: .utf8)
        let kind = try #require(StoreRegistry.standard.kind(of: "\(scheme):"))
        let table = Self.table(kind)
        let hasTable = text.contains(table + "\n\n")
        #expect(hasTable, "\(page) should have this table:\n\(table)")
    }

    @Test func `The manual page names every kind of store, and the command that lists their options`() throws {
        let page = try String(contentsOfFile: "\(PackageRoot.path)/docs/man/dlock.1", encoding: .utf8)
        let schemes = StoreRegistry.standard.kinds.compactMap(\.schemes.first).map { ".It Pa \($0):" }
        #expect((schemes + ["dlock stores"]).filter { !page.contains($0) } == [])
    }

    @Test func `The command's page names every scheme and every password variable`() throws {
        let text = try String(contentsOfFile: "\(PackageRoot.path)/docs/dlock.md", encoding: .utf8)
        let kinds = StoreRegistry.standard.kinds
        let words = kinds.flatMap(\.schemes).map { "`\($0):" } + StoreRegistry.standard.passwordVariables
        #expect(words.filter { !text.contains($0) } == [])
    }
}
