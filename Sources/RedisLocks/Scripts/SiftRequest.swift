/// Asks which of some keys are locks that one of our clients holds alone.
struct SiftRequest: RoutedRequest {
    /// At least one.
    let candidates: [LockKeys]
    var keys: LockKeys { candidates[0] }
    var script: Script { .sift }
    var options: RequestOptions { .repeatable }

    func write(to call: inout ScriptCall) {
        for candidate in candidates { candidate.withLockBytes { call.keys.append($0) } }
    }

    func read(_ reply: RESPValue) -> [KeyBytes]? { reply.elements?.compactMap(KeyBytes.init) }
}
