import Dispatch
package import Testing

/// Runs each test on a thread of its own.
///
/// A simulation computes for seconds without a pause. On the threads that all tasks share, the tasks of other tests
/// would not run meanwhile, and their leases would expire.
package struct OwnThreadTrait: SuiteTrait, TestTrait, TestScoping {
    /// Also the tests inside a suite.
    package var isRecursive: Bool { true }

    /// Runs a test.
    package func provideScope(
        for test: Test,
        testCase: Test.Case?,
        performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
        // For a suite as a whole there is nothing to run.
        guard testCase != nil else { return try await function() }
        try await withTaskExecutorPreference(OwnThread(name: test.name)) { try await function() }
    }
}

extension Trait where Self == OwnThreadTrait {
    /// See ``OwnThreadTrait``.
    package static var ownThread: Self { Self() }
}

/// Runs tasks one after the other, beside the threads that all tasks share.
private final class OwnThread: TaskExecutor {
    private let queue: DispatchQueue

    init(name: String) { queue = DispatchQueue(label: name) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
