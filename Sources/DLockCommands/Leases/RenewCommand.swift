import ArgumentParser
import DistributedLocks

/// `dlock renew`.
struct RenewCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew",
        abstract: "Extend a lease from 'dlock acquire'.",
        usage: "dlock renew [<options>] <lease> ...",
        discussion: """
            Example:
              dlock renew --ttl 10m "$lease"

            The exit code is 80 if a lease no longer holds its lock.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(
        help: ArgumentHelp(
            "Hold the lock for this long from now on (default: as with 'acquire').",
            valueName: "duration"
        ),
        transform: DurationArgument.read
    )
    var ttl: Duration?
    @OptionGroup var given: LeaseArgument

    func run() async throws {
        try SignalSource.obeyDefaults()
        let service = try store.openForLease()
        ShownLease.warnOfHalves(in: given.leases)
        let failures = await Batch.ask(store, about: given.leases, { [ttl] in try await service.renew($0, ttl: ttl) })
        await service.close()
        try Batch.finish(failures.map(\.error))
    }
}
