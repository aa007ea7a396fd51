import SystemCLibrary
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// Notes beside lock files.
@Suite struct NoteTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    private var files: [String] { Files.entries(room.path + "/locks") }

    @Test func `Work ran once although the store that ran it was closed`() async throws {
        let (first, second) = (try LockService(room.store()), try LockService(room.store()))
        #expect(try await first.lock("nightly").once(in: "1") { _ in 1 } == .ran(1))
        await first.close()
        #expect(
            files.filter { $0 != "nightly%3adlock-history.note" } == ["nightly.note"],
            "the lock file is removed, the note stays"
        )
        guard case .alreadyDone(let run) = try await second.lock("nightly").once(in: "1", { _ in 2 }) else {
            Issue.record("it ran twice")
            return
        }
        #expect(run.holder.processID == getpid())
        #expect(try await second.lock("nightly").once(in: "2") { _ in 2 } == .ran(2))
        #expect(try await second.list().isEmpty)
        await second.close()
    }

    @Test func `Only the owner can read a note, and no draft of it stays`() async throws {
        let store = try room.store()
        let claim = try claim("x")
        _ = try await store.take(claim)
        #expect(try await store.writeNote([1, 2, 3], under: claim, keptFor: .seconds(1)))
        var info = stat()
        #expect(stat(room.path + "/locks/x.note", &info) == 0 && info.st_mode & 0o777 == 0o600)
        #expect(files == ["x.lock", "x.note"])
        #expect(try await store.writeNote([4], under: claim, keptFor: .seconds(1)))
        #expect(try await store.note(of: claim.name).bytes == [4])
        let stranger = LockClaim(name: claim.name, mode: .exclusive, owner: OwnerID(from: .system))
        #expect(try await store.writeNote([5], under: stranger, keptFor: .seconds(1)) == false)
        #expect(try await store.note(of: claim.name).bytes == [4])
        #expect(try await store.writeNote([], under: claim, keptFor: .seconds(1)))
        #expect(files == ["x.lock"])
        await store.close()
    }

    @Test func `A note is written to the disk before the lock file is guarded, and its name after that`() async throws {
        let store = try room.store()
        let claim = try claim("x")
        _ = try await store.take(claim)
        let session = try store.session()
        let note = NoteFile(of: claim.name, in: session.directory, makeRoom: {})
        // Nothing of the slow part needs the guard: it is done while another process has it.
        let file = open("\(room.path)/locks/x.lock", O_RDWR | O_CLOEXEC)
        #expect(flock(file, LOCK_EX) == 0)
        let draft = try note.draft([1])
        #expect(try note.read().isEmpty)
        guard case .busy = try session.replace(note, with: draft, under: claim) else {
            Issue.record("the change needs the guard")
            return
        }
        // Not left to the end of the file: a process that is being spawned may have a duplicate of it for a moment.
        _ = flock(file, LOCK_UN)
        close(file)
        guard case .done(true) = try session.replace(note, with: draft, under: claim) else {
            Issue.record("not replaced")
            return
        }
        #expect(try note.read() == [1])
        try note.sync()
        await store.close()
    }

    @Test func `The time is that of the injected clock, and reading makes no directory`() async throws {
        let store = try room.store(wallClock: WallClock { UnixTime(microseconds: 7) })
        let note = try await store.note(of: LockName("x"))
        #expect(note == LockNote(bytes: [], storeTime: UnixTime(microseconds: 7)))
        #expect(room.directory.entries().isEmpty)
        await store.close()
    }
}
