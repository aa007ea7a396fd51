import Foundation
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import ServerSupport

/// The Leases that earlier versions of `dlock` have left: see `Tests/StoredData`.
extension ClusterTests {
    private static let storedFolders = StoredScene.commits.map { "\($0)/kubernetes" }

    private func storedLeases(in folder: String) throws -> [JSON] {
        try JSONDecoder().decode([JSON].self, from: Data(StoredData.text("\(folder)/objects.json").utf8))
    }

    /// Runs a body on the Leases, as if they had been written so long ago.
    private func withStoredLeases(
        in folder: String,
        age: Duration,
        _ body: (StoredScene, LockService) async throws -> Void
    ) async throws {
        let scene = try StoredScene(folder)
        let namespace = try await TestNamespace()
        let shift = WallClock.system.now.microseconds - age.components.seconds * 1_000_000 - scene.time.microseconds
        let administrator = try KubernetesStore(.isolated(namespace.url()))
        try await withCleanup(administrator.close) {
            for var lease in try storedLeases(in: folder) {
                let record = try #require(lease["metadata"]["annotations"]["dlock/record"].string)
                lease["metadata"]["annotations"]["dlock/record"] = .string(try moved(record, by: shift))
                _ = try await administrator.api.send(APIRequest(verb: .create, path: namespace.leases, body: lease))
            }
        }
        try await namespace.with { service, _ in try await body(scene, service) }
    }

    /// The server's clock cannot be set. So this moves the times from which claims and notes expire.
    private func moved(_ record: String, by microseconds: Int64) throws -> String {
        let timeColumns: [Substring: Int] = ["claim": 7, "note": 2, "observer": 2]
        let lines = try record.split(separator: "\n").map { line in
            var words = line.split(separator: " ")
            if let column = timeColumns[words[0]] {
                let time = try #require(Int64(words[column]))
                words[column] = "\(time + microseconds)"
            }
            return words.joined(separator: " ")
        }
        return lines.joined(separator: "\n")
    }

    @Test(arguments: storedFolders)
    func `Stored holders, waiters, pools, sequences and histories are read whole`(_ folder: String) async throws {
        // In the future, so that no waiter has missed a heartbeat.
        try await withStoredLeases(in: folder, age: .seconds(-3_600)) { scene, service in
            try await scene.expectAlive(in: service)
            try await scene.expectDetachedLeases(in: service)
        }
    }

    @Test(arguments: storedFolders)
    func `Stored sequences, histories and jobs go on when the leases have ended`(_ folder: String) async throws {
        try await withStoredLeases(in: folder, age: .seconds(3_600)) { try await $0.expectEnded(in: $1) }
    }

    @Test(arguments: storedFolders)
    func `A stored record is written as it was, and its tokens increase at any time of the server`(_ folder: String)
        throws
    {
        var nextTokens: [String: UInt64] = [:]
        for var lease in try storedLeases(in: folder) {
            lease["metadata"]["uid"] = "restored"
            lease["metadata"]["resourceVersion"] = "1"
            let object = try LeaseObject(lease)
            #expect(object.annotation.text == lease["metadata"]["annotations"]["dlock/record"].string)
            nextTokens[object.annotation.name.text] = object.nextToken(at: UnixTime(microseconds: 0)).rawValue
        }
        for (name, last) in try StoredScene(folder).lastTokens() {
            #expect(try #require(nextTokens[name]) > last, "\(name)")
        }
    }
}
