import ServiceContextModule
import Tracing

/// The spans of a lock: `lock.acquire` around the wait, `lock.hold` from the grant until the end of the lease.
final class LockSpans: Sendable {
    private let store: String
    private let tracer: any Tracer

    /// `nil` without a tracing backend.
    init?(store: String, tracer: any Tracer) {
        guard !(tracer is NoOpTracer) else { return nil }
        (self.store, self.tracer) = (store, tracer)
    }

    func startAcquire(_ name: LockName, _ mode: LockMode) -> LockSpan {
        LockSpan(start("lock.acquire", name, mode, kind: .client))
    }

    func startHold(_ claim: LockClaim, token: FencingToken) -> LockSpan {
        let span = start("lock.hold", claim.name, claim.mode, kind: .internal)
        if span.isRecording { span.attributes[LockMetadata.token] = "\(token)" }
        return LockSpan(span)
    }

    private func start(_ operation: String, _ name: LockName, _ mode: LockMode, kind: SpanKind) -> any Span {
        let span = tracer.startSpan(operation, context: .current ?? .topLevel, ofKind: kind)
        guard span.isRecording else { return span }
        span.attributes[LockMetadata.name] = name.text
        span.attributes[LockMetadata.mode] = mode.kind.rawValue
        span.attributes[LockMetadata.store] = store
        return span
    }
}

/// One span. A class, since even an `(any Span)?` that is `nil` is slow to copy.
final class LockSpan: Sendable {
    private let span: any Span

    fileprivate init(_ span: any Span) { self.span = span }

    var context: ServiceContext { span.context }

    /// Records the new mode of a lease.
    func changed(to mode: LockMode, token: FencingToken) {
        guard span.isRecording else { return }
        span.attributes[LockMetadata.mode] = mode.kind.rawValue
        span.attributes[LockMetadata.token] = "\(token)"
    }

    /// Ends the span of an acquire.
    func end(_ outcome: AcquireOutcome, error: (any Error)? = nil) {
        if span.isRecording { span.attributes[LockMetadata.outcome] = outcome.rawValue }
        if let error { span.recordError(error) }
        if outcome == .unreachable || outcome == .denied || outcome == .failed {
            span.setStatus(SpanStatus(code: .error))
        }
        span.end()
    }

    /// Ends the span of a hold.
    func end(lost reason: LossReason?) {
        if let reason {
            span.attributes[LockMetadata.reason] = "\(reason)"
            span.setStatus(SpanStatus(code: .error, message: printable(reason.description)))
        }
        span.end()
    }
}
