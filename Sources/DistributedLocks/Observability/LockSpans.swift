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

    func startAcquire(_ claim: LockClaim) -> any Span { start("lock.acquire", claim, kind: .client) }

    func startHold(_ claim: LockClaim, token: FencingToken) -> any Span {
        let span = start("lock.hold", claim, kind: .internal)
        if span.isRecording { span.attributes[LockMetadata.token] = "\(token)" }
        return span
    }

    /// Records the new mode of a lease.
    static func changed(_ span: (any Span)?, to mode: LockMode, token: FencingToken) {
        guard let span, span.isRecording else { return }
        span.attributes[LockMetadata.mode] = mode.kind.rawValue
        span.attributes[LockMetadata.token] = "\(token)"
    }

    /// Ends the span of an acquire.
    static func end(_ span: any Span, _ outcome: AcquireOutcome, error: (any Error)? = nil) {
        if span.isRecording { span.attributes[LockMetadata.outcome] = outcome.rawValue }
        if let error { span.recordError(error) }
        if outcome == .unreachable || outcome == .denied || outcome == .failed {
            span.setStatus(SpanStatus(code: .error))
        }
        span.end()
    }

    /// Ends the span of a hold.
    static func end(_ span: any Span, lost reason: LossReason?) {
        if let reason {
            span.attributes[LockMetadata.reason] = "\(reason)"
            span.setStatus(SpanStatus(code: .error, message: printable(reason.description)))
        }
        span.end()
    }

    private func start(_ operation: String, _ claim: LockClaim, kind: SpanKind) -> any Span {
        let span = tracer.startSpan(operation, context: .current ?? .topLevel, ofKind: kind)
        guard span.isRecording else { return span }
        span.attributes[LockMetadata.name] = claim.name.text
        span.attributes[LockMetadata.mode] = claim.mode.kind.rawValue
        span.attributes[LockMetadata.store] = store
        return span
    }
}
