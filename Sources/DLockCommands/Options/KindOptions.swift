import ArgumentParser

/// The options that choose the kind of lock, as `dlock run`, `dlock hold` and `dlock acquire` show them.
struct KindOptions: ParsableArguments {
    @Flag(.exclusive) var exclusive = false
    @Flag(.shared) var shared = false
    @Option(.permits) var permits: Int?
    @Flag(.next) var next = false
    @Option(.also) var also: [String] = []
}
