import Foundation
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import ServerSupport

/// The fake server behaves as real ones, wherever that can be seen. `DLOCK_SEEDS` says how many runs there are, if
/// it is more than the usual number.
@Suite(.serialized) struct ComparisonTests {
    static let seeds = max(SimulationSeeds.asked / 30, 80)
    /// The fake server has the commands of Redis 7.0, and 6.2 lacks some of them.
    static let kinds = ServerKind.allCases.filter { $0 != .redis6 }

    @Test(arguments: kinds)
    func `Random commands and scripts are answered as by a real server`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            let (port, comparesTexts) = (server.port, try await Self.hasTextsOfFake(server))
            let seeds = kind == .system ? Self.seeds : Self.seeds / 4
            for start in stride(from: 0, to: seeds, by: 20) {
                let differences = try await blocking {
                    try (start..<start + 20).compactMap { seed in
                        let steps = ComparedStepWriter.steps(seed: seed)
                        return try Self.difference(steps, port, kind, comparesTexts).map { "seed \(seed), \($0)" }
                    }
                }
                #expect(differences.isEmpty)
                if !differences.isEmpty { return }
            }
        }
    }

    @Test(arguments: kinds)
    func `Commands that a person has thought of are answered as by a real server`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            let (port, comparesTexts) = (server.port, try await Self.hasTextsOfFake(server))
            for (name, steps) in ComparedStep.written {
                let difference = try await blocking { try Self.difference(steps, port, kind, comparesTexts) }
                #expect(difference == nil, "\(name)")
            }
        }
    }

    @Test func `The scripts give the same results on Lua 5.4 as on a real server with Lua 5.1`() async throws {
        try await TestRedisServer.with { server in
            let port = server.port
            let differences = try await blocking {
                let lua = try Lua54.library(LuaHost.init(library:))
                let version = FakeLua(lua)
                let source = Array("return _VERSION".utf8)
                let reply = try version.run(version.compile(source), name: "", keys: [], arguments: [])
                #expect("\(reply)" == "\(FakeReply.text("Lua 5.4"))")
                return try (UInt64(0)..<40).compactMap { seed -> String? in
                    // Other scripts than the project's may differ.
                    let steps = ComparedStepWriter.steps(seed: seed).filter { step in
                        guard case .command(_, let words) = step, words[0] == "EVAL" else { return true }
                        return Script.all.contains { $0.source == words[1] }
                    }
                    return try Self.difference(steps, port, .system, false, lua: lua).map { "seed \(seed), \($0)" }
                }
            }
            #expect(differences.isEmpty)
        }
    }

    /// The fake server has the error texts of Redis 7.0.
    private static func hasTextsOfFake(_ server: TestRedisServer) async throws -> Bool {
        try await server.info("redis_version")?.hasPrefix("7.0.") == true
    }

    /// Plays steps to both.
    ///
    /// - Parameters:
    ///   - steps: What to do.
    ///   - port: The port of the real server.
    ///   - kind: Which server that is.
    ///   - comparesTexts: Whether the texts of errors have to be the same too.
    ///   - lua: The Lua of the fake server.
    /// - Returns: The first difference between what clients see, if there is one.
    /// - Throws: What playing throws.
    static func difference(
        _ steps: [ComparedStep],
        _ port: Int,
        _ kind: ServerKind,
        _ comparesTexts: Bool,
        lua: LuaHost = .version51
    ) throws
        -> String?
    {
        let real = try ComparedRun(steps, on: RealComparedServer(port: port), comparesTexts: comparesTexts).lines
        let redis = FakeRedis(FakeOptions(lua: lua, refusesSubscriptionsWhenFull: kind == .redis8))
        let fake = try ComparedRun(steps, on: FakeComparedServer(redis), comparesTexts: comparesTexts).lines
        let index = zip(real, fake).enumerated().first { $1.0 != $1.1 }?.offset ?? min(real.count, fake.count)
        guard index < max(real.count, fake.count) else { return nil }
        let step = real.prefix(index + 1).compactMap { Int($0) }.last.map { "\($0): \(steps[$0])" } ?? ""
        let shown = step.count > 300 ? "\(step.prefix(100))…\(step.suffix(200))" : step
        return "\(shown), real: \(real.dropFirst(index).prefix(3)), fake: \(fake.dropFirst(index).prefix(3))"
    }
}
