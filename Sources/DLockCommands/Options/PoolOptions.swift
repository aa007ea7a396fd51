import ArgumentParser

/// Declares the options of a resource pool: a list of named resources, such as GPUs, each with one holder at a time.
///
/// These properties serve only the help and the completions of `dlock run` and `dlock hold`, which have their own
/// parser. An argument such as `.count` names an entry of ``RequestOption``, which supplies the names and help text.
struct PoolOptions: ParsableArguments {
    /// The resources to choose from, separated by commas.
    @Option(.oneOf) var oneOf: [String] = []
    /// How many resources to hold.
    @Option(.count) var count: String?
    /// Which free resource to take: `first` or `random`.
    @Option(.pick) var pick: String?
}
