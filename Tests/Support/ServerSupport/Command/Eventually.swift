import TestSupport

/// `waitTimeout`, for scripts and command lines.
let waitTimeoutSeconds = waitTimeout.components.seconds

/// Waits until a condition holds, and returns whether it did within `waitTimeout`.
func eventually(_ condition: () async -> Bool) async -> Bool {
    (try? await waitUntil("a condition") { await condition() }) != nil
}
