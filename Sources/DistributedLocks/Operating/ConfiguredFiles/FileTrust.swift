import SystemCLibrary

/// Decides whether others could have changed, or could read, a file that a configuration names.
struct FileTrust: Hashable, Sendable {
    /// The owner of a file, as far as trust depends on it.
    enum Owner: Hashable, Sendable {
        /// The user of this process.
        case user
        /// Root.
        case root
        /// Another user, who can change the file at any time.
        case other(uid_t)
    }

    /// The owner of the file.
    var owner: Owner
    /// The permissions of the file.
    var mode: mode_t
    /// Whether the file lies in memory and was mounted read-only, as orchestrators of containers mount secrets.
    var isMountedSecret: Bool
    /// Whether the file is mounted read-only, so that its mode lets no user write.
    var isReadOnly = false

    /// Why the file is not trusted, and the remedy.
    ///
    /// - Parameters:
    ///   - path: The path of the file.
    ///   - isSecret: Whether others must not read the file either.
    /// - Returns: The part of a sentence after the name of the file; `nil` if the file is trusted.
    func objection(to path: String, isSecret: Bool) -> String? {
        if case .other(let user) = owner {
            return "belongs to user \(user), who can change it; give it to root or to the user that runs this: chown"
        }
        guard mode & (S_IWGRP | S_IWOTH) == 0 || isReadOnly else {
            return "can be written by others; run: chmod go-w \(path)"
        }
        guard isSecret else { return nil }
        // Kubernetes and Docker give root's secrets to every user of a container unless configured otherwise.
        if owner == .root && isMountedSecret { return nil }
        guard mode & S_IROTH == 0 else {
            return "can be read by every user; run: chmod o-r \(path)"
        }
        // Root gives a secret to a service through the group of the service. Kubernetes does so for `fsGroup`.
        guard mode & S_IRGRP == 0 || owner == .root || isMountedSecret else {
            return "can be read by its group, which is allowed only if root owns it; run: chmod g-r \(path)"
        }
        return nil
    }
}
