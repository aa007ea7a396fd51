import ArgumentParser

/// Declares the options that choose the kind of lock, once for `dlock run`, `dlock hold` and `dlock acquire`.
///
/// An argument such as `.shared` names an entry of ``RequestOption``, which supplies the option's names and help text.
/// `acquire` reads these properties; `run` and `hold` have their own parser, and use them only for `--help` and the
/// completions. Contradictory options are refused later, by ``Request``.
struct KindOptions: ParsableArguments {
    /// One holder at a time, which is the default.
    @Flag(.exclusive) var exclusive = false
    /// A read lock: any number of shared holders, but no exclusive one.
    @Flag(.shared) var shared = false
    /// A semaphore with this many permits in all, of which the command takes one.
    @Option(.permits) var permits: Int?
    /// Wait ahead of all ordinary waiters.
    @Flag(.next) var next = false
    /// The names of further locks to hold together with the first, all or none.
    @Option(.also) var also: [String] = []
}
