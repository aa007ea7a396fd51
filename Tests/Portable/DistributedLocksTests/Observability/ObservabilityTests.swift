import DistributedLocksTesting
import InMemoryLogging
import InMemoryTracing
import Logging
import Metrics
import MetricsTestKit
import ServiceContextModule
import Testing
import Tracing

@testable import DistributedLocks

/// The logs, metrics and spans of a service.
@Suite struct ObservabilityTests {
    let metrics = TestMetrics()
    let tracer = InMemoryTracer()
    let scene: ServiceScene
    var store: ScriptedStore { scene.store }

    init() {
        let metrics = metrics
        let tracer = tracer
        scene = ServiceScene {
            $0.metricsFactory = metrics
            $0.tracer = tracer
        }
    }

    private func timer(_ label: String, _ dimensions: [(String, String)] = []) throws -> [Int64] {
        try metrics.expectTimer(label, [("store", "scripted:")] + dimensions).values
    }

    private func counter(_ label: String, _ dimensions: [(String, String)] = []) throws -> Int64 {
        try metrics.expectCounter(label, [("store", "scripted:")] + dimensions).totalValue
    }

    @Test func `Waits are measured by outcome, beside holds, renewals and losses`() async throws {
        store.onAcquire { [store, clock = scene.clock] request in
            clock.jump(by: .seconds(2))
            return .granted(store.grant(request))
        }
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 12)
        #expect(await scene.clock.settle { store.renewed.count == 1 })
        await lease.release()
        #expect(try timer("lock.acquire", [("outcome", "acquired")]) == [2_000_000_000])
        #expect(try timer("lock.hold") == [10_000_000_000])
        #expect(try counter("lock.renewals", [("result", "confirmed")]) == 1)
        #expect(try counter("lock.losses") == 0)
        store.onAcquire { _ in .unavailable(Contention()) }
        _ = try await scene.lock().tryAcquire()
        #expect(try timer("lock.acquire", [("outcome", "busy")]) == [0])
    }

    @Test func `Losses and failed renewals are counted`() async throws {
        let answers = Recorder<Int>()
        store.onRenew { [store] requests in
            answers.add(1)
            return requests.map { _ in answers.count == 1 ? .unknown(store.unreachable) : .refused(.removed) }
        }
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 15)
        #expect(lease.state == .lost(.removed))
        #expect(try counter("lock.losses") == 1)
        #expect(try counter("lock.renewals", [("result", "unknown")]) == 1)
        #expect(try counter("lock.renewals", [("result", "refused")]) == 1)
    }

    @Test(arguments: [nil, Duration.seconds(20)])
    func `A hold is recorded once, however it ends`(holdAtLeast: Duration?) async throws {
        let lease = try await scene.lock(options: LockOptions(holdAtLeast: holdAtLeast)).acquire()
        await scene.advance(to: 1)
        await lease.release()
        await scene.advance(to: 30)
        #expect(try timer("lock.hold") == [1_000_000_000])
        #expect(tracer.finishedSpans.map(\.operationName) == ["lock.acquire", "lock.hold"])
        #expect(tracer.activeSpans.isEmpty)
    }

    @Test func `Spans cover the wait and the hold, and the body's spans are part of the hold`() async throws {
        let tracer = tracer
        try await tracer.withSpan("caller") { _ in
            try await scene.lock("orders/42").withLock { _ in
                tracer.withSpan("inside") { _ in }
            }
        }
        let spans = Dictionary(grouping: tracer.finishedSpans, by: \.operationName).compactMapValues(\.first)
        let acquire = try #require(spans["lock.acquire"])
        let hold = try #require(spans["lock.hold"])
        let caller = try #require(spans["caller"])
        #expect(acquire.parentSpanID == caller.spanID)
        #expect(hold.parentSpanID == caller.spanID)
        #expect(spans["inside"]?.parentSpanID == hold.spanID)
        for span in [acquire, hold] {
            #expect(span.attributes["lock.name"]?.toSpanAttribute() == .string("orders/42"))
            #expect(span.attributes["lock.mode"]?.toSpanAttribute() == .string("exclusive"))
            #expect(span.attributes["lock.store"]?.toSpanAttribute() == .string("scripted:"))
            #expect(span.status == nil)
        }
        #expect(acquire.attributes["lock.outcome"]?.toSpanAttribute() == .string("acquired"))
        #expect(hold.attributes["lock.token"]?.toSpanAttribute() == .string("1"))
    }

    @Test func `A failed acquire and a loss are errors of their spans, a busy lock is not`() async throws {
        let error = store.unreachable
        store.onAcquire { _ in throw error }
        _ = try? await scene.lock().acquire()
        store.onAcquire { _ in .unavailable(Contention()) }
        _ = try await scene.lock().tryAcquire()
        store.onAcquire { [store] in .granted(store.grant($0)) }
        store.answerRenewals(.refused(.removed))
        let lease = try await scene.lock().acquire()
        await scene.advance(to: 10)
        #expect(lease.state == .lost(.removed))
        let spans = tracer.finishedSpans
        #expect(spans.map(\.status?.code) == [.error, nil, nil, .error])
        #expect(spans[0].errors.first?.error as? LockError == error)
        #expect(spans[3].status?.message == LossReason.removed.description)
    }

    @Test func `An outage is logged once for each cause, and its end with the number of leases`() async throws {
        var leases: [Lease] = []
        for number in 0..<3 { leases.append(try await scene.lock("orders/\(number)").acquire()) }
        store.answerRenewals(.unknown(store.unreachable))
        await scene.advance(to: 20)
        #expect(leases.allSatisfy { $0.state != .held })
        #expect(scene.warnings == ["Renewal of the lease is failing"])

        store.answerRenewals(.confirmed(.until(store.clock.now.advanced(by: .seconds(30)))))
        await scene.advance(to: 27)
        #expect(scene.logs.entries.filter { $0.level == .info }.map { $0.metadata["lock.count"] } == ["3"])

        store.answerRenewals(.unknown(store.unreachable))
        await scene.advance(to: 45)
        #expect(scene.warnings.count == 2, "the next outage")
        for lease in leases { await lease.release() }
    }

    @Test func `The losses of an outage are logged once, and counted`() async throws {
        var leases: [Lease] = []
        for number in 0..<3 { leases.append(try await scene.lock("orders/\(number)").acquire()) }
        store.answerRenewals(.unknown(store.unreachable))
        await scene.advance(to: 31)
        #expect(leases.allSatisfy { $0.state == .lost(.expired) })
        #expect(scene.warnings.dropFirst() == ["The lease is lost", "Several leases were lost in one outage"])
        #expect(scene.logs.entries.last { $0.level == .warning }?.metadata["lock.count"] == "3")
    }

    @Test func `A loss and its cause are logged once, with the lock's name, mode, owner and token`() async throws {
        store.answerRenewals(.unknown(store.unreachable))
        let lease = try await scene.lock("orders/42").acquire()
        await scene.advance(to: 31)
        #expect(lease.state == .lost(.expired))
        #expect(scene.warnings == ["Renewal of the lease is failing", "The lease is lost"], "once each")
        let entry = try #require(scene.logs.entries.last { $0.level == .warning })
        #expect(entry.metadata["lock.name"] == "orders/42")
        #expect(entry.metadata["lock.mode"] == "exclusive")
        #expect(entry.metadata["lock.token"] == "1")
        #expect(entry.metadata["lock.owner"]?.description.utf8.count == 32)
        #expect(entry.metadata["lock.reason"] == "\(LossReason.expired)")
        let failing = try #require(scene.logs.entries.first { $0.level == .warning })
        #expect(failing.metadata["lock.remaining"] != nil)
        #expect(scene.logs.entries.contains { $0.level == .debug && $0.metadata["error"] != nil })
    }
}
