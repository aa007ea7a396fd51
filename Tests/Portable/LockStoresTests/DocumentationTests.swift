import DistributedLocks
import Foundation
import LockStores
import TestSupport
import Testing

/// The tables of options in the documentation are the tables that URLs are read by.
@Suite struct DocumentationTests {
    private static let servers = ["redis", "postgres", "zookeeper"]

    private static func page(_ path: String) throws -> String {
        try String(contentsOfFile: "\(PackageRoot.path)/\(path)", encoding: .utf8)
    }

    private static func rows(of scheme: String) throws -> [String] {
        try #require(StoreRegistry.standard.kind(of: "\(scheme):")).options.map { option in
            "| `\(option.name)=\(option.example)` | \(option.takes) | \(option.usual ?? "") | \(option.meaning) |"
        }
    }

    @Test func `The tables of options are those that URLs are read by, with common rows once`() throws {
        let text = try Self.page("docs/reference/urls.md")
        let all = try Self.servers.map(Self.rows)
        let common = all[0].filter { row in all.allSatisfy { $0.contains(row) } }
        for rows in [common] + (all + [try Self.rows(of: "kubernetes")]).map({ $0.filter { !common.contains($0) } }) {
            let table = (["| option, for example | takes | default | meaning |", "|---|---|---|---|"] + rows)
                .joined(separator: "\n")
            let hasTable = (text + "\n").contains(table + "\n\n")
            #expect(hasTable, "docs/reference/urls.md should have this table:\n\(table)")
        }
    }

    @Test func `The manual page names every kind of store, and the command that lists their options`() throws {
        let page = try Self.page("docs/man/dlock.1")
        let schemes = StoreRegistry.standard.kinds.compactMap(\.schemes.first).map { ".It Pa \($0):" }
        #expect((schemes + ["dlock stores"]).filter { !page.contains($0) } == [])
    }

    @Test func `The manual names every scheme and every password variable`() throws {
        let text = try Self.page("docs/reference/urls.md") + Self.page("docs/operating/tls.md")
        let kinds = StoreRegistry.standard.kinds
        let words = kinds.flatMap(\.schemes).map { "`\($0):" } + StoreRegistry.standard.passwordVariables
        #expect(words.filter { !text.contains($0) } == [])
    }
}
