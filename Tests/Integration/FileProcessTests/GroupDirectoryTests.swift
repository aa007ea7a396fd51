import DistributedLocksTesting
import Foundation
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// A folder of the file store that the users of a Unix group (here 41000) share. It must belong to root and the group,
/// with mode 2770. Any member can put files there, so the store must follow no link, and must not harm files that are
/// not its own.
///
/// Besides lock files, the folder has notes (metadata of a lock), `tokens` (the floor for new fencing tokens), and
/// `swept`. That file is the stamp: its age tells when the next sweep for unused files is due.
@Suite(.timeLimit(.minutes(10)), .enabled(if: geteuid() == 0, "needs root")) struct GroupDirectoryTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
        try #require(mkdir(room.path, 0o700) == 0 && chown(room.path, 0, 41_000) == 0 && chmod(room.path, 0o2770) == 0)
    }

    private func service() throws -> LockService { LockService(try room.store { $0.group = "41000" }) }

    /// Runs a job, which uses a lock file, a note, the token floor and the stamp. Returns the error's text, if any.
    private func failure() async throws -> String? {
        let locks = try service()
        var failure: String?
        do { try await locks.lock("x").once(in: "slot") { _ in } } catch { failure = "\(error)" }
        await locks.close()
        return failure
    }

    @Test(arguments: StoreConformance.checks) func `The file store conforms in a group's folder`(
        _ check: ConformanceCheck
    ) async throws {
        var fixture = StoreFixture { [room] in try room.store { $0.group = "41000" } }
        fixture.limit = waitTimeout
        try await check.run(on: fixture).cancelTestIfSkipped()
    }

    /// The cases: no setgid bit, open to all, sticky, the wrong group, and the wrong owner.
    @Test(arguments: [
        (0, 41_000, 0o770), (0, 41_000, 0o2777), (0, 41_000, 0o3770), (0, 41_001, 0o2770), (7, 41_000, 0o2770),
    ])
    func `A wrong folder is refused with the command that prepares it`(_ user: Int, _ group: Int, _ mode: Int)
        async throws
    {
        #expect(chown(room.path, uid_t(user), gid_t(group)) == 0 && chmod(room.path, mode_t(mode)) == 0)
        #expect(try await failure()?.contains("install -d -o root -g 41000 -m 2770 \(room.path)") == true)
    }

    @Test(arguments: ["parent", "private", "home", "read-only"])
    func `The error for a folder that must not be shared advises a new folder instead`(_ kind: String) async throws {
        #expect(kind == "parent" ? chown(room.directory.path, 7, 7) == 0 : mkdir(room.path + "/locks", 0o700) == 0)
        if kind == "read-only" { #expect(chmod(room.path, 0o750) == 0) }
        if kind == "home" { #expect(chown(room.path, 7, 7) == 0) }
        let text = try #require(try await failure())
        #expect(text.contains("use a new directory") && !text.contains("2770 \(room.path)"))
    }

    @Test(arguments: ["x.lock", "x.note", "tokens", "swept"], [false, true])
    func `A link in the place of a file is never followed`(_ name: String, isHard: Bool) async throws {
        let target = try outside()
        #expect((isHard ? link(target, "\(room.path)/\(name)") : symlink(target, "\(room.path)/\(name)")) == 0)
        // A link in the place of the stamp need not fail the job.
        #expect(try await failure()?.contains("it is a link") ?? (name == "swept"))
        #expect(isUntouched(target))
    }

    @Test func `A message for a waiter is not written to a link in the place of its pipe`() async throws {
        let (store, target) = (try room.store { $0.group = "41000" }, try outside())
        let other = SessionID(from: .system)
        #expect(link(target, "\(room.path)/\(other).wake") == 0)
        _ = try store.session().peers.send(.look, to: other)
        #expect(isUntouched(target))
        await store.close()
    }

    @Test func `A team's own folder is refused, and a file that is put there later is left alone`() async throws {
        let thesis = room.path + "/thesis.draft"
        #expect(rename(try outside(), thesis) == 0)
        #expect(try await failure()?.contains("has other files, or has been a private store: thesis.draft") == true)
        #expect(rename(try outside(), room.path + "/swept") == 0)
        #expect(try await failure() == nil)
        #expect(isUntouched(thesis) && !isUntouched(room.path + "/swept"))
    }

    @Test func `An interrupted sweep leaves an old stamp, so that the next session continues`() async throws {
        let store = try room.store { $0.group = "41000" }
        let session = try store.session()
        // Without a claim the session's own thread does not sweep.
        let sweeper = Sweeper(ifDue: session)
        try #require(sweeper != nil)
        #expect(!isUntouched(room.path + "/swept"))
        sweeper?.stop()
        #expect(isUntouched(room.path + "/swept"))
        #expect(session.directory.group?.defect(of: "swept", in: session.directory.root) == nil)
        #expect(Sweeper(ifDue: session) != nil, "the next session continues")
        await store.close()
    }

    @Test(arguments: ["README", "locks"])
    func `A folder in use stays usable with another file, also after version 0.3.0 has removed the stamp`(
        _ name: String
    ) async throws {
        #expect(try await failure() == nil)
        #expect(rename(try outside(), "\(room.path)/\(name)") == 0)
        #expect(unlink(room.path + "/swept") == 0)
        #expect(try await failure() == nil)
        #expect(access(room.path + "/swept", F_OK) == 0)
    }

    @Test func `A team's own file named tokens does not make its folder a store`() async throws {
        for name in ["thesis", "tokens"] { #expect(rename(try outside(), "\(room.path)/\(name)") == 0) }
        #expect(try await failure()?.contains("has other files") == true)
    }

    /// The creator has left its draft as a second hard link to the lock file. That link must not get the file refused.
    @Test func `A file whose creator has died halfway is used`() async throws {
        let draft = "\(room.path)/\(OwnerID(from: .system)).draft"
        #expect(
            rename(try outside(), draft) == 0
                && link(draft, room.path + "/x.lock") == 0
        )
        #expect(try await failure() == nil)
    }

    /// An empty file of 1970 that looks like one of the store's.
    private func outside() throws -> String {
        let path = room.directory.path + "/outside"
        try Descriptor.open(path, O_WRONLY | O_CREAT).age()
        #expect(chown(path, 0, 41_000) == 0 && chmod(path, 0o660) == 0)
        return path
    }

    private func isUntouched(_ path: String) -> Bool {
        var info = stat()
        return lstat(path, &info) == 0 && info.st_size == 0 && info.modified.microseconds == 0
    }
}
