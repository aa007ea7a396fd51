import LockStores
import Testing

@testable import DLockCommands

struct ServeFailureTests {
    @Test func `A client learns that dlock lacks its store, without the variable in which it has passed the URL`()
        throws
    {
        let failure = ServeFailure(starting: DisabledStoreError(store: .redis, source: "DLOCK_STORE"))
        let problem = try #require(failure.urlProblem)
        #expect(problem.contains("built without Redis"))
        #expect(!problem.contains("DLOCK_STORE"))
        #expect(failure.message.contains("DLOCK_STORE"))
    }

    @Test func `A missing store that a file names is no problem of the client's URL`() {
        let failure = ServeFailure(starting: DisabledStoreError(store: .redis, source: "/etc/dlock/store"))
        #expect(failure.urlProblem == nil)
        #expect(failure.message.contains("/etc/dlock/store"))
    }
}
