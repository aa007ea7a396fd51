import DistributedLocks
import Foundation
import LockStores
import TestSupport
import Testing

/// The options in the documentation are generated from the tables that URLs are read by.
@Suite struct DocumentationTests {
    private static let servers = ["redis", "postgres", "zookeeper"]
    private static let urlsPage = "docs/reference/urls.md"

    private static func page(_ path: String) throws -> String {
        try String(contentsOfFile: "\(PackageRoot.path)/\(path)", encoding: .utf8)
    }

    private static func options(of scheme: String) throws -> [StoreOption] {
        try #require(StoreRegistry.standard.kind(of: "\(scheme):")).options
    }

    /// The options below each heading of the page. Those that all servers have stand only once.
    private static func optionsByHeading() throws -> [String: [StoreOption]] {
        let all = try servers.map { try options(of: $0) }
        let common = all[0].filter { option in all.allSatisfy { $0.contains(option) } }
        var result = ["Options of all servers": common]
        let schemes = [
            "Redis": "redis", "PostgreSQL": "postgres", "ZooKeeper": "zookeeper", "Kubernetes": "kubernetes",
        ]
        for (store, scheme) in schemes {
            result["\(store) options"] = try options(of: scheme).filter { !common.contains($0) }
        }
        return result
    }

    /// If the heading began with the name, the site's search would rank `install` above the page on installing.
    private static func entry(for option: StoreOption) -> String {
        let meaning = "\(option.meaning.prefix(1).uppercased())\(option.meaning.dropFirst())"
        let usual = option.usual.map { " Default: \($0)." } ?? ""
        return """

            ### Option `\(option.name)`

            \(meaning).
            Values: \(option.takes).\(usual) Example: `\(option.name)=\(option.example)`.

            """
    }

    /// The page with new entries for the options. The text between a section's heading and its first entry stays.
    private static func regenerated(_ page: String) throws -> String {
        var sections = page.components(separatedBy: "\n## ")
        for (heading, options) in try optionsByHeading() {
            let found = sections.firstIndex { $0.hasPrefix("\(heading)\n") }
            let index = try #require(found, "\(urlsPage) has no heading \(heading)")
            let introduction = sections[index].components(separatedBy: "\n### ")[0]
            let entries: [String] = options.map { entry(for: $0) }
            sections[index] = introduction + entries.joined()
        }
        return sections.joined(separator: "\n## ")
    }

    @Test func `The options in the manual are those that URLs are read by`() throws {
        let text = try Self.page(Self.urlsPage)
        let expected = try Self.regenerated(text)
        if ProcessInfo.processInfo.environment["DLOCK_WRITE_URL_OPTIONS"] == "1" {
            try expected.write(toFile: "\(PackageRoot.path)/\(Self.urlsPage)", atomically: true, encoding: .utf8)
            return
        }
        let isCurrent = text == expected
        #expect(isCurrent, "\(Self.urlsPage) is not up to date; run this test with DLOCK_WRITE_URL_OPTIONS=1")
    }

    @Test func `The manual page names every kind of store, and the command that lists their options`() throws {
        let page = try Self.page("docs/man/dlock.1")
        let schemes = StoreRegistry.standard.kinds.compactMap(\.schemes.first).map { ".It Pa \($0):" }
        #expect((schemes + ["dlock stores"]).filter { !page.contains($0) } == [])
    }

    @Test func `The manual names every scheme and every password variable`() throws {
        let text = try Self.page(Self.urlsPage) + Self.page("docs/operating/tls.md")
        let kinds = StoreRegistry.standard.kinds
        let words = kinds.flatMap(\.schemes).map { "`\($0):" } + StoreRegistry.standard.passwordVariables
        #expect(words.filter { !text.contains($0) } == [])
    }
}
