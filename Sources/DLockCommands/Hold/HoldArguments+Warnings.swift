import DistributedLocks

extension HoldArguments {
    /// Warns of likely mistakes: those that `dlock run` warns of, those that let a script run without its lock, and a
    /// hold whose loss would close the user's terminal.
    func warn(of handle: HoldHandle, _ script: HoldHandle.Script) throws {
        swallowed?.warn()
        guard !request.quiet else { return }
        limits.warn()
        request.warnOfLockFile(advice: "dlock hold --fd \(descriptor) NAME && flock \(descriptor)")
        try request.warn()
        for text in optionWarnings { Console.error("warning: \(text)") }
        if !script.hasDescriptor {
            Console.error(
                """
                warning: only this command has descriptor \(descriptor), so the lock is released at once; open it in the \
                script first: exec \(descriptor)>>FILE
                """
            )
        }
        if script.seemsAtPrompt {
            Console.error(
                """
                warning: an interactive shell has descriptor \(descriptor), so a loss of the lock will end that shell \
                and its jobs; to keep them, open the descriptor only for a subshell: \
                ( dlock hold --fd \(descriptor) NAME || exit; ...; exit ) \(descriptor)>>FILE
                """
            )
        }
        if !handle.isOwnFile, try request.choice.isDefault {
            Console.error(
                """
                warning: the file of descriptor \(descriptor) belongs to another user, but no store is named, so only \
                processes of this user take part; name a server or a folder with ?group= (see 'dlock stores')
                """
            )
        }
    }

    /// Options that make sense with `dlock run`, where `dlock` starts the work, but not here.
    var optionWarnings: [String] {
        var texts: [String] = []
        if request.conflictExitCode == 0, request.timeout != nil {
            texts.append("with -E 0 the script continues without the lock; remove it, and test for exit code 75")
        }
        let hasChoice = request.pool.resources.count > request.pool.count ?? 1
        if hasChoice, !printsEnvironment {
            texts.append("the script cannot know which resource of --one-of it has; add --print-env")
        }
        return texts
    }
}
