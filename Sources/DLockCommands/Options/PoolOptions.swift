import ArgumentParser

/// The options of a resource pool, for the help of `dlock run` and `dlock hold`.
struct PoolOptions: ParsableArguments {
    @Option(.oneOf) var oneOf: [String] = []
    @Option(.count) var count: String?
    @Option(.pick) var pick: String?
}
