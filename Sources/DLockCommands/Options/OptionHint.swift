/// What to use in place of an option that other programs have, and `dlock` lacks.
enum OptionHint {
    /// The advice for an unknown option of a command; `nil` if there is none.
    static func text(for option: String, of command: String) -> String? {
        switch (option, command) {
        case ("--timeout", "run"): "--wait limits the wait for the lock, and --hold-at-most the command"
        case ("--timeout", "acquire"), ("--timeout", "hold"), ("--timeout", "wait"):
            "--wait limits the wait for the lock"
        case ("--max-time", "run"): "--hold-at-most limits the command, and --wait the wait for the lock"
        case ("--nonblock", "run"), ("--nb", "run"), ("--nonblock", "hold"), ("--nb", "hold"): "use --no-wait"
        case ("-u", "hold"), ("--unlock", "hold"): "'dlock release --fd NUMBER' ends a hold"
        case ("--once", "run"): "use --once-each PERIOD, --once-per DURATION or --slot TEXT"
        case ("--verbose", "run"), ("--verbose", "lead"), ("--verbose", "hold"), ("-v", "run"), ("-v", "lead"),
            ("-v", "hold"):
            "'dlock status' and 'dlock watch' show holders and waiters"
        case ("--replace", "run"): "start each run with --replaceable; the next one then ends it"
        case ("--one-of", "release"): "name the holder of one resource with --token, from 'dlock status'"
        case ("-f", "release"): "a forced release needs --force, written in full"
        default: nil
        }
    }
}
