import ArgumentParser

/// The option that names the store, for every command.
struct StoreOptions: ParsableArguments, StoreNaming {
    @Option(.store) var store: String?
}
