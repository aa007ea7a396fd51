import ArgumentParser
import DistributedLocks

/// `dlock check`.
struct CheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Check whether an acquired lease still holds its lock.",
        usage: "dlock check [<options>] <lease> ...",
        discussion: """
            Example:
              dlock check "$lease" && ./step3

            The exit code is 80 if a lease no longer holds its lock.
            """
    )

    @OptionGroup var store: StoreOptions
    @Flag(name: .shortAndLong, help: ArgumentHelp(RequestOption.quiet.help))
    var quiet = false
    @Flag(help: "Print JSON, a document for each lease.")
    var json = false
    @OptionGroup var given: LeaseArgument

    func run() async throws {
        try SignalSource.obeyDefaults()
        let service = try store.openForLease(quiet: quiet)
        var times: [DetachedLease: Duration] = [:]
        let failures = await Batch.ask(store, about: given.leases, service.remainingTime(of:)) { times[$0] = $1 }
        for shown in ShownLease.all(of: given.leases) {
            if let own = times[shown.lease], let other = times[shown.entry ?? shown.lease] {
                report(shown, remaining: min(own, other))
            }
        }
        await service.close()
        try Batch.finish(failures.map(\.error))
    }

    private func report(_ shown: ShownLease, remaining: Duration) {
        if json {
            Console.line(JSONValue(shown, remaining: remaining).document)
        } else if !quiet {
            let time = remaining < .seconds(7_200) ? remaining.shortText : remaining.ageText
            let resource = shown.resource.map { "\(printable($0)) of " } ?? ""
            Console.line(
                "\(resource)\"\(printable(shown.name.text))\" is held for another \(time), fencing token \(shown.lease.fencingToken)"
            )
        }
    }
}
