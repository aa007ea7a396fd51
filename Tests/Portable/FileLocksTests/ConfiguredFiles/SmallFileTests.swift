import DistributedLocks
import Foundation
import TestSupport
import Testing

@Suite struct SmallFileTests {
    private let folder = TemporaryFolder()

    private func refusal(_ path: String, _ protection: SmallFile.Protection = .secret) -> String? {
        do throws(LockError) {
            _ = try SmallFile(path, what: "the secret", protection: protection).read(atMost: 100)
            return nil
        } catch {
            return error.description
        }
    }

    private func makeFolder(_ name: String, mode: Int) throws -> String {
        let path = folder.file(name)
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: path)
        return path
    }

    @Test func `No more is read than asked for, and one byte`() throws {
        let path = try folder.file("x", "0123456789")
        let file = SmallFile(path, what: "the secret", protection: .secret)
        #expect(try file.read(atMost: 10).count == 10)
        #expect(try file.read(atMost: 4) == Array("01234".utf8))
    }

    @Test func `A file that others can change or read is refused by its permissions`() throws {
        let path = try folder.file("x", "s", mode: 0o644)
        #expect(refusal(path, .unchanged) == nil)
        #expect(refusal(path)?.contains("can be read by every user; run: chmod o-r \(path)") == true)
        let open = try folder.file("y", "s", mode: 0o606)
        for protection in [SmallFile.Protection.unchanged, .secret] {
            #expect(refusal(open, protection)?.contains("chmod go-w \(open)") == true)
        }
        #expect(refusal(open, .none) == nil)
    }

    @Test func `A folder that others can write to is refused, unless only owners can move files in it`() throws {
        let shared = try makeFolder("shared", mode: 0o777)
        let inner = try makeFolder("shared/inner", mode: 0o700)
        for parent in [shared, inner] {
            let path = "\(parent)/x"
            try "s".write(toFile: path, atomically: false, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
            #expect(refusal(path, .unchanged)?.contains("chmod go-w \(shared)") == true)
            #expect(refusal(path, .none) == nil)
            try FileManager.default.setAttributes([.posixPermissions: 0o1777], ofItemAtPath: shared)
            #expect(refusal(path) == nil)
            try FileManager.default.setAttributes([.posixPermissions: 0o777], ofItemAtPath: shared)
        }
    }

    @Test func `The way that links lead is checked as well`() throws {
        let shared = try makeFolder("shared", mode: 0o777)
        let target = try folder.file("shared/x", "s")
        let link = folder.file("link")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: target)
        #expect(refusal(link)?.contains("chmod go-w \(shared)") == true)
        // As Kubernetes lays out its secrets: x -> ..data/x, ..data -> ..2026, in a folder that is sticky.
        let mount = try makeFolder("mount", mode: 0o1777)
        _ = try makeFolder("mount/..2026", mode: 0o755)
        _ = try folder.file("mount/..2026/x", "s")
        let manager = FileManager.default
        try manager.createSymbolicLink(atPath: "\(mount)/..data", withDestinationPath: "..2026")
        try manager.createSymbolicLink(atPath: "\(mount)/x", withDestinationPath: "..data/x")
        #expect(refusal("\(mount)/x") == nil)
        try manager.setAttributes([.posixPermissions: 0o777], ofItemAtPath: "\(mount)/..2026")
        #expect(refusal("\(mount)/x")?.contains("chmod go-w \(mount)/..2026") == true)
    }

    @Test(.enabled(if: geteuid() == 0, "only root can give files to another user"))
    func `A file, a folder or a link of another user is refused`() throws {
        let stranger: uid_t = 12_345
        let path = try folder.file("x", "s")
        #expect(refusal(path) == nil)
        #expect(chown(path, stranger, 0) == 0)
        for protection in [SmallFile.Protection.unchanged, .secret] {
            #expect(refusal(path, protection)?.contains("belongs to user 12345, who can change it") == true)
        }
        let foreign = try makeFolder("foreign", mode: 0o755)
        let inside = try folder.file("foreign/x", "s")
        #expect(refusal(inside) == nil)
        #expect(chown(foreign, stranger, 0) == 0)
        #expect(refusal(inside)?.contains("\(foreign) belongs to user 12345") == true)
        let good = try folder.file("good", "s")
        let link = folder.file("link")
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: good)
        #expect(refusal(link) == nil)
        #expect(lchown(link, stranger, 0) == 0)
        #expect(refusal(link)?.contains("\(link) belongs to user 12345") == true)
    }

    @Test func `A pipe without a writer is refused at once`() throws {
        let path = folder.file("pipe")
        #expect(mkfifo(path, 0o600) == 0)
        #expect(refusal(path)?.contains("is not a regular file") == true)
    }
}
