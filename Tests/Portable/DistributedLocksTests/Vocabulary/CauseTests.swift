import Testing

@testable import DistributedLocks

/// `LockError.cause`: the errno or server code that an error's reason carries in brackets.
@Suite struct CauseTests {
    @Test(arguments: [LockError.Cause.system(errno: 28), .server(code: "OOM"), .server(code: "-102")])
    func `An error has its cause, also inside a longer reason`(_ cause: LockError.Cause) {
        let errors: [LockError] = [
            .unreachable(store: "s", reason: "r"), .denied(store: "s", reason: ""),
            .storeFailed(store: "s", reason: "r"),
        ]
        #expect(errors.map(\.cause) == [nil, nil, nil])
        #expect(errors.map { $0.caused(by: cause).cause } == [cause, cause, cause])
        let reason = "[::1]:1: refused [errno 1]; [::2]:1: \(cause); gave up [after a while]"
        #expect(LockError.unreachable(store: "s", reason: reason).cause == cause)
        #expect(LockError.invalid("\(cause)").cause == nil)
    }

    @Test(arguments: ["errno 1]", "[errno 1", "[errno x]", "[errno 99999999999]", "[code]", "[code a b]", "[", "[]"])
    func `Malformed brackets in a reason are not read as a cause`(_ reason: String) {
        #expect(LockError.storeFailed(store: "s", reason: reason).cause == nil)
    }

    @Test func `A system call that fails is the cause of its error`() {
        let error = LockError(PlatformErrno(code: 28), trying: "write a", store: "s")
        #expect(error.cause == .system(errno: 28))
    }
}
