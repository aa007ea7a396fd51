import Foundation
import Synchronization
import TestSupport

/// The versions of PostgreSQL that the tests run against.
enum PostgresKind: String, CaseIterable, Sendable {
    /// The system's: 15 on Debian 12. `DLOCK_TEST_POSTGRES` names the folder with another server's programs.
    case system
    /// From conda-forge.
    case postgres18

    /// The version of the system; all with `--soak`.
    static let forSlowTests = sized([.system], soak: allCases)

    /// The programs, and a cluster to copy. It has the superuser `admin`, and `app`, who owns the database `shop`.
    struct Installation: Sendable {
        let programs: String
        let folder: TemporaryFolder

        var template: String { folder.file("template") }
    }

    static let password = "sesame"
    /// That password for the role `app`, with two iterations instead of 4,096: tests log in thousands of times.
    static let passwordHash = """
        SCRAM-SHA-256$2:dGVzdA==$\
        hWi+MRzkNBTxoApOb6+/83f0p823vJzQsNYTLOOimts=:fR0EVGfWCrG2/DyHNRY0Kk285nwkDKsEiIC+0waAaqA=
        """
    private static let installations = Mutex<[PostgresKind: Installation]>([:])

    /// The folder of the programs. Skips the current test if there is none.
    var programs: String {
        get throws {
            guard let found = candidates.last(where: { access("\($0)/initdb", X_OK) == 0 }) else {
                try skipTest(
                    "needs PostgreSQL (\(self)): \(self == .system ? "" : "install micromamba and ")run scripts/test"
                )
            }
            return URL(fileURLWithPath: found).resolvingSymlinksInPath().path
        }
    }

    /// The folders that may have the programs, the preferred one last.
    private var candidates: [String] {
        guard self == .system else { return ["\(PackageRoot.path)/.build-tools/\(self)/bin"] }
        if let folder = ProcessInfo.processInfo.environment["DLOCK_TEST_POSTGRES"] { return [folder] }
        let versions = (try? FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql")) ?? []
        return versions.sorted().map { "/usr/lib/postgresql/\($0)/bin" }
    }

    func installation() async throws -> Installation {
        let programs = try programs
        return try await blocking {
            try Self.installations.withLock { all in
                if all.isEmpty { atexit { PostgresKind.removeAll() } }
                let installation = try all[self] ?? Self.install(programs)
                all[self] = installation
                return installation
            }
        }
    }

    private static func removeAll() {
        for path in installations.withLock({ $0.values.map(\.folder.path) }) {
            try? FileManager.default.removeItem(atPath: path)
        }
    }

    private static func install(_ programs: String) throws -> Installation {
        let folder = TemporaryFolder()
        try Unprivileged.own(folder.path)
        let installation = Installation(programs: programs, folder: folder)
        // Without a locale, messages are the same on every machine. Small log segments make the template cheap to copy.
        let options = [
            "--username=admin", "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync", "--wal-segsize=1",
        ]
        try Unprivileged.run(["\(programs)/initdb", installation.template] + options)
        let setup =
            "CREATE ROLE app LOGIN PASSWORD '\(passwordHash)'\nALTER DATABASE postgres RENAME TO shop\nALTER DATABASE shop OWNER TO app"
        let script = #"echo "$1" | "$2/postgres" --single -F -D "$3" -c exit_on_error=on template1"#
        try Unprivileged.run(["sh", "-c", script, "sh", setup, programs, installation.template])
        return installation
    }
}

/// PostgreSQL and PgBouncer refuse to run as root.
enum Unprivileged {
    /// What comes before the words that start a program.
    static let words =
        ["env", "--chdir=/"] + (geteuid() == 0 ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [])

    static func run(_ command: [String]) throws { try ChildProgram.run(words + command) }

    static func own(_ path: String) throws {
        if geteuid() == 0 { try ChildProgram.run(["chown", "-R", "65534:65534", path]) }
    }
}
