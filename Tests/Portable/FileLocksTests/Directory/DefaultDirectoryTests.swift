import TestSupport
import Testing

@testable import DistributedLocks

@Suite struct DefaultDirectoryTests {
    @Test(arguments: ["/run", nil])
    func `A user's folder is below the home, on every system`(_ runtime: String?) {
        let path = DirectoryPath.standard(user: 501, runtimeDirectory: runtime) { "/Users/me" }
        #expect(path == "/Users/me/.local/state/dlock")
        #expect(DirectoryPath.standard(user: 501, runtimeDirectory: runtime) { nil } == "/tmp/dlock-501")
    }

    @Test func `On Linux the folder of root is in the runtime directory, and never below the home`() throws {
        let run = TemporaryFolder()
        #expect(DirectoryPath.standard(user: 0, runtimeDirectory: run.path) { "/root" } == run.path + "/dlock")
        #expect(DirectoryPath.standard(user: 0, runtimeDirectory: run.file("missing")) { "/root" } == "/tmp/dlock-0")
    }

    @Test func `On a system without a runtime directory the folder of root is below the home`() {
        #expect(
            DirectoryPath.standard(user: 0, runtimeDirectory: nil) { "/var/root" } == "/var/root/.local/state/dlock"
        )
    }
}
