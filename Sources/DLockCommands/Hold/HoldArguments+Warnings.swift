extension HoldArguments {
    /// Warns of what `dlock run` warns of, and of a hold whose loss would close the user's terminal.
    func warn(of script: HoldHandle.Script) {
        guard !request.quiet else { return }
        limits.warn()
        request.warnOfLockFile(advice: "dlock hold --fd \(descriptor) NAME && flock \(descriptor)")
        request.warn()
        if script.seemsAtPrompt {
            Console.error(
                """
                warning: an interactive shell has descriptor \(descriptor), so a loss of the lock will end that shell \
                and its jobs; to keep them, open the descriptor only for a subshell: \
                ( dlock hold --fd \(descriptor) NAME || exit; ...; exit ) \(descriptor)>>FILE
                """
            )
        }
    }
}
