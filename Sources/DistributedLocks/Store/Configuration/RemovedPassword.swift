/// `dlock` hides the password of its store from its command. A program in that command then lacks the password,
/// although the user has set its variable.
package enum RemovedPassword {
    /// The advice for a missing password; `nil` if no enclosing `dlock` uses this kind of store.
    ///
    /// - Parameters:
    ///   - variable: The variable for the passwords of this kind of store.
    ///   - schemes: The schemes of its URLs.
    ///   - environment: Looks up environment variables.
    /// - Returns: A phrase without a full stop.
    package static func advice(for variable: String, schemes: [String], environment: (String) -> String?) -> String? {
        let holds = (environment(OuterHold.variable) ?? "").split(separator: " ")
        let stores = holds.compactMap { $0.split(separator: ":").last.flatMap { PercentCoding.decode($0) } }
        guard stores.contains(where: { url in schemes.contains { url.hasPrefix("\($0):") } }) else { return nil }
        return """
            an enclosing dlock removes its password from \(variable) and DLOCK_STORE, so use ?password-file= or \
            ?password-env=
            """
    }
}
