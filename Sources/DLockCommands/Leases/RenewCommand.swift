import ArgumentParser
import DistributedLocks

/// `dlock renew`.
struct RenewCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew",
        abstract: "Extend a lease from 'dlock acquire'.",
        usage: "dlock renew [<options>] <lease>",
        discussion: """
            Example:
              dlock renew --ttl 10m "$lease"

            The exit code is 80 if the lock is no longer held under this lease.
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
        try await store.asking { try await service.renew(given.lease, ttl: ttl) }
        await service.close()
    }
}
