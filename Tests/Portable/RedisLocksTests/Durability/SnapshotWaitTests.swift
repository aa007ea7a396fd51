import Testing

@testable import RedisLocks

@Suite struct SnapshotWaitTests {
    private typealias Status = SnapshotWait.Status

    private func steps(_ statuses: Status...) -> [SnapshotWait.Step] {
        var wait = SnapshotWait()
        return statuses.map { wait.next($0) }
    }

    @Test func `A snapshot that was running at the write does not count`() {
        let steps = steps(
            Status(now: 10, lastSave: 1, isSaving: true),
            Status(now: 10, lastSave: 10),
            Status(now: 11, lastSave: 10),
            Status(now: 11, lastSave: 10, isSaving: true),
            Status(now: 11, lastSave: 11)
        )
        #expect(steps == [.wait, .wait, .start, .wait, .done])
    }

    @Test func `The snapshots of other clients count, also without a gap between them`() {
        let steps = steps(
            Status(now: 10, lastSave: 1, isSaving: true),
            Status(now: 11, lastSave: 10, isSaving: true),
            Status(now: 12, lastSave: 11, isSaving: true)
        )
        #expect(steps == [.wait, .wait, .done])
    }

    @Test func `A slow snapshot is followed by a rest`() {
        let steps = steps(
            Status(now: 18, lastSave: 10, lastDuration: 3),
            Status(now: 19, lastSave: 10, lastDuration: 3)
        )
        #expect(steps == [.wait, .start])
    }

    @Test func `A snapshot that fails is retried twice, a second apart`() {
        var wait = SnapshotWait()
        let steps = [10, 10, 11, 12, 13].map { wait.next(Status(now: $0, lastSave: 1)) }
        #expect(steps == [.start, .wait, .start, .start, .fail])
    }

    @Test func `Neither a clock that was set back nor saved data delays the write`() {
        #expect(steps(Status(now: 5, lastSave: 10), Status(now: 5, lastSave: 5)) == [.start, .done])
        #expect(steps(Status(now: 10, lastSave: 10, hasUnsavedChanges: false)) == [.done])
    }
}
