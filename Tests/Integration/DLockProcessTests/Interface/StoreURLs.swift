import DistributedLocks
import Foundation
import LockStores
import TestSupport

/// The URLs that `--store` reads. Nothing is opened but the file that `FILE` in them stands for.
struct StoreURLs {
    private let folder: TemporaryFolder

    init() throws {
        folder = TemporaryFolder()
        try folder.write("secret\n", to: "secret")
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: folder.file("secret"))
    }

    private func isRead(_ url: String) -> Bool {
        let text = url.replacing("FILE", with: folder.file("secret"))
        return (try? StoreRegistry.standard.store(at: text) { $0.hasPrefix("PG") ? nil : "secret" }) != nil
    }

    /// A URL for each scheme, and for each option with its example; where the option is one of a few words, with each
    /// of them.
    var all: Set<String> { Set(StoreRegistry.standard.kinds.flatMap(urls)) }

    private func urls(of kind: StoreKind) -> [String] {
        let places = kind.schemes.flatMap { scheme in
            ["", "///folder", "//host", "//user@host", "//host/main"].map { "\(scheme):\($0)" }
        }.filter(isRead)
        let options = kind.options.flatMap(examples)
        return places
            + options.compactMap { option in
                // Some take TLS, a user, or each other.
                let ways = places.map { "\($0)?\(option)" }
                return (ways + ways.flatMap { way in options.map { "\(way)&\($0)" } }).first(where: isRead)
            }
    }

    private func examples(of option: StoreOption) -> [String] {
        let words = option.takes.replacing(" or ", with: ", ").split(separator: ", ").map(String.init)
        let values = words.contains(option.example) ? words : [option.example.hasPrefix("/") ? "FILE" : option.example]
        return values.map { "\(option.name)=\($0)" }
    }
}
