import ArgumentParser
import DistributedLocks

/// `dlock history`.
struct HistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show who held a lock, and how it ended.",
        usage: "dlock history [<options>] <name>",
        discussion: """
            Example:
              dlock run --record deploy -- ./deploy.sh
              dlock history deploy

            Shows the last ten attempts of a job, or runs with --record, the oldest first.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(help: ArgumentHelp("Show the runs on this resource of the pool.", valueName: "name"))
    var resource: String?
    @Flag(help: "Print JSON.")
    var json = false
    @OptionGroup var lock: NameArgument

    func run() async throws {
        try SignalSource.obeyDefaults()
        let (service, name) = (try store.openForLooking(), try lock.lockName)
        let resource = resource.map { String(decoding: ForeignText.decode($0), as: UTF8.self).withoutUnseenEnds }
        var records = try await service.history(of: name, resource: resource)
        if records.contains(where: { $0.outcome == .interrupted }) {
            // A command records its end just after its release.
            try await service.clock.sleep(for: .milliseconds(300))
            records = try await service.history(of: name, resource: resource)
        }
        await service.close()
        if json {
            Console.line(JSONValue.array(records.map { JSONValue($0) }).document)
        } else if records.isEmpty {
            let part = resource.map { "the resource \($0) of " } ?? ""
            Console.error("\(part)\"\(name)\" has no history; only jobs and runs with --record are recorded")
        } else {
            HistoryTable(records: records).lines.forEach(Console.line)
        }
    }
}
