package import DistributedLocks
package import Testing

extension LockError {
    /// The name of the case, such as `unreachable`.
    package var kind: String { Mirror(reflecting: self).children.first?.label ?? "" }

    /// What a body throws, if it is one of these.
    package static func thrown<Value>(by body: () async throws -> Value) async -> LockError? {
        do {
            _ = try await body()
            return nil
        } catch {
            return error as? LockError
        }
    }
}

/// Expects that a body throws a `LockError` of a kind, whose text has all the words. Returns the text.
@discardableResult
package func expectError<Value>(
    _ kind: String,
    saying words: String...,
    sourceLocation: SourceLocation = #_sourceLocation,
    from body: () async throws -> Value
) async -> String {
    let error = await LockError.thrown(by: body)
    let text = error?.description ?? "no LockError"
    #expect(error?.kind == kind && words.allSatisfy { text.contains($0) }, "\(text)", sourceLocation: sourceLocation)
    return text
}

extension Result {
    /// The value; `nil` for an error.
    package var value: Success? { try? get() }

    /// The kind of the error, if it is a `LockError`.
    package var errorKind: String? {
        if case .failure(let error) = self { (error as? LockError)?.kind } else { nil }
    }

    /// Whether the error says that the store does not answer.
    package var isUnreachable: Bool { errorKind == "unreachable" }

    /// Expects that the error is a cancellation.
    package func expectCancelled(sourceLocation: SourceLocation = #_sourceLocation) {
        #expect(throws: CancellationError.self, sourceLocation: sourceLocation) { _ = try get() }
    }
}

extension Acquisition {
    /// The grant; `nil` if the lock was unavailable.
    package var grant: Grant? {
        if case .granted(let grant) = self { grant } else { nil }
    }

    /// Why the lock was unavailable; `nil` if it was granted.
    package var contention: Contention? {
        if case .unavailable(let contention) = self { contention } else { nil }
    }
}
