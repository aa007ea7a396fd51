import DistributedLocks
import ServerSupport
import TestSupport
import Testing

/// Many processes on one folder, which are killed and stopped, and whose disk fills up: see `scripts/chaos`.
@Suite struct FileChaosTests {
    @Test func `One folder`() async throws {
        let folder = TemporaryFolder()
        let disk = try SmallDisk(megabytes: 2)
        let path = disk?.file("locks") ?? folder.file("locks")
        let service = LockService(try FileStore(directory: path))
        let options = ChaosOptions()
        var faults = [
            ChaosFault("locks taken by force", loss: .everything) { _ in
                for name in options.allNames { _ = try await service.forceRelease(name) }
            }
        ]
        if let disk {
            faults.append(ChaosFault("a full disk", begin: { try disk.fill() }, end: { disk.makeRoom() }))
        } else {
            print("without a full disk: only root can mount a small one")
        }
        let report = try await ChaosRun.run(
            at: [ChaosPlace(path)],
            options,
            faults: faults,
            peers: [try ChaosPeers(commandsAt: path, "x", for: options.duration)]
        ) {
            try await service.list().flatMap { status in
                (status.holders + status.waiters).map { "\(status.name): \($0.holder)" }
            }
        }
        await service.close()
        report.check()
    }
}
