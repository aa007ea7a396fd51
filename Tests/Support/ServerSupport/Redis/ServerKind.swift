import Foundation
import TestSupport
import Testing

/// The servers that the tests run against. `scripts/test` installs all but the first from conda-forge.
enum ServerKind: String, CaseIterable, Sendable {
    /// The `redis-server` of the system: Redis 7.0 on Debian 12 and Ubuntu 24.04, Redis 8.0 on Debian 13.
    case system
    /// Redis 6.2, the oldest supported version.
    case redis6
    case redis8
    case valkey9

    /// The path of the server's executable: from an environment variable, or where `scripts/test` puts it.
    ///
    /// Skips the current test if there is none.
    var executable: String {
        get throws {
            if let path = ProcessInfo.processInfo.environment[variable], !path.isEmpty {
                guard FileManager.default.isExecutableFile(atPath: path) else {
                    throw TestFailure("\(variable)=\(path) is not an executable file")
                }
                return path
            }
            guard let path = candidates.first(where: { FileManager.default.isExecutableFile(atPath: $0) }) else {
                let remedy = self == .system ? "run scripts/test" : "install micromamba and run scripts/test"
                try skipTest("needs the server \(rawValue): \(remedy), or set \(variable) to its path")
            }
            return path
        }
    }

    private var variable: String {
        switch self {
        case .system: "DLOCK_TEST_REDIS"
        case .redis6: "DLOCK_TEST_REDIS6"
        case .redis8: "DLOCK_TEST_REDIS8"
        case .valkey9: "DLOCK_TEST_VALKEY"
        }
    }

    private var candidates: [String] {
        if self == .system { return PackageRoot.searchPath("redis-server") }
        return ["\(PackageRoot.path)/.build-tools/\(rawValue)/bin/\(self == .valkey9 ? "valkey" : "redis")-server"]
    }
}
