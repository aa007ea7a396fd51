import DistributedLocks
import SystemCLibrary
import Testing

@testable import TestSupport

@Suite struct FolderDiagnosisTests {
    private let temporary: TemporaryFolder
    private let path: String

    init() {
        temporary = TemporaryFolder()
        path = temporary.path + "/store"
    }

    private func diagnose(on fileSystem: String = "ext4") async -> [Finding] {
        var configuration = FileStoreConfiguration(directory: path)
        configuration.fileSystemProbe = { _ in FileSystemKind(type: fileSystem) }
        return await FolderDiagnosis(configuration, Checkup()).run()
    }

    @Test func `A missing folder is not made, and an empty one stays empty`() async {
        #expect(
            await diagnose().map { "\($0.verdict) \($0.check.name)" } == ["ok folder", "ok file-system", "ok trial"]
        )
        #expect(temporary.entries() == [])
        mkdir(path, 0o700)
        #expect(await diagnose().problems == [])
        #expect(temporary.entries("store") == [])
    }

    @Test func `A folder that others can change, or that is on the network, is not fit`() async {
        await diagnose(on: "nfs4").expect(.unfit, "file-system", saying: "nfs4")
        for folder in [path, path + "/locks"] { mkdir(folder, 0o700) }
        for folder in [path + "/locks", path, temporary.path] {
            chmod(folder, 0o777)
            await diagnose().expect(
                .unfit,
                "folder",
                saying: folder == temporary.path ? "move the locks" : folder + " is"
            )
        }
    }

    @Test func `A holder is left alone, and the files of a killed process are counted`() async throws {
        let alive = try await closing(LockService(try FileStore(directory: path))) { service in
            let lease = try await service.lock("job").acquire()
            #expect(await diagnose().problems == [])
            #expect(await lease.release() == .released)
            return try #require(temporary.entries("store/sessions").first { $0.hasSuffix(".alive") })
        }
        // Only now, since a living session would sweep the file away.
        close(open("\(path)/sessions/\(alive)", O_CREAT | O_WRONLY | O_CLOEXEC, 0o600))
        await diagnose().expect(.warning, "leftovers", saying: ": 1")
    }
}
