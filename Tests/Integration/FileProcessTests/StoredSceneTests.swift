import Foundation
import ServerSupport
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// The private folder and the group's folder that earlier versions of `dlock` have left: see `Tests/StoredData`.
@Suite(.timeLimit(.minutes(10))) struct StoredSceneTests {
    /// The names of their folders.
    enum Kind: String, CaseIterable {
        case files, group
    }

    private static let group: gid_t = 41_000

    /// Runs a body on a copy, after a restart of the machine, with the wall clock so far from the time of writing.
    private func with(
        _ kind: Kind,
        of commit: String,
        offset: Duration,
        _ body: (StoredScene, LockService, LivingSessions) async throws -> Void
    ) async throws {
        let scene = try StoredScene("\(commit)/\(kind.rawValue)")
        let room = try kind == .group ? copyGroupFolder(of: scene) : StoredFolder(of: commit).room
        let sessions = LivingSessions(in: kind == .group ? room.path : room.path + "/sessions")
        let now = UnixTime(microseconds: scene.time.microseconds + offset.components.seconds * 1_000_000)
        try room.markAsSwept(at: now)
        let store = try room.store(wallClock: WallClock { now }) { configuration in
            configuration.group = kind == .group ? "\(Self.group)" : nil
            configuration.bootClock = BootClock { (1, 5) }
        }
        try await closing(LockService(store)) { try await body(scene, $0, sessions) }
        withExtendedLifetime((room, sessions)) {}
    }

    /// Git keeps neither groups, modes nor named pipes.
    private func copyGroupFolder(of scene: StoredScene) throws -> StoreRoom {
        if geteuid() != 0 { try skipTest("a group's folder needs root") }
        let room = try StoreRoom()
        let source = "\(PackageRoot.path)/Tests/StoredData/\(scene.folder)"
        try #require(mkdir(room.path, 0o700) == 0 && chown(room.path, 0, Self.group) == 0)
        try #require(chmod(room.path, 0o2770) == 0)
        for name in Files.entries(source) where name != "time" && !name.hasSuffix(".json") {
            Files.write(Files.contents("\(source)/\(name)"), to: "\(room.path)/\(name)")
            if name.hasSuffix(".alive") { try #require(mkfifo("\(room.path)/\(name.dropLast(5))wake", 0o600) == 0) }
        }
        for name in Files.entries(room.path) { try #require(chmod("\(room.path)/\(name)", 0o660) == 0) }
        return room
    }

    @Test(arguments: Kind.allCases, StoredScene.commits)
    func `Holders, waiters, pools, sequences and histories are read whole`(_ kind: Kind, _ commit: String) async throws
    {
        try await with(kind, of: commit, offset: .zero) { scene, service, _ in try await scene.expectAlive(in: service)
        }
    }

    @Test(arguments: Kind.allCases, StoredScene.commits)
    func `Sequences, histories and jobs go on when the processes have ended`(_ kind: Kind, _ commit: String)
        async throws
    {
        try await with(kind, of: commit, offset: .seconds(7_200)) { scene, service, sessions in
            sessions.end()
            try await scene.expectEnded(in: service)
        }
    }

    @Test(arguments: Kind.allCases, StoredScene.commits)
    func `Tokens increase although the clock was set back`(_ kind: Kind, _ commit: String) async throws {
        try await with(kind, of: commit, offset: .seconds(-7_200)) { scene, service, sessions in
            sessions.end()
            try await scene.expectHigherTokensAfterForcedReleases(in: service)
        }
    }
}
