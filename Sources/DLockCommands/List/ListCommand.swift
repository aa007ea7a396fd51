import ArgumentParser
import DistributedLocks

/// `dlock list`.
struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List all locks that have holders or waiters.",
        usage: "dlock list [<options>]"
    )

    @OptionGroup var store: StoreOptions
    @OptionGroup var output: FormatOptions

    func run() async throws {
        try SignalSource.obeyDefaults()
        let service = try store.openForLooking()
        if output.format == .prometheus {
            let text = try await service.prometheusText()
            await service.close()
            return Console.output(text)
        }
        let names = try await service.list()
        await service.close()
        let now = WallClock.system.now
        if output.format == .json {
            Console.line(JSONValue.array(names.map { JSONValue($0, now: now) }).document)
        } else {
            let text = StatusText(style: Style(forTerminal: Console.outputIsTerminal), now: now)
            names.flatMap(text.lines).forEach(Console.line)
            // In a pipe an empty list is empty.
            if names.isEmpty, Console.outputIsTerminal { Console.line("nothing is locked") }
        }
    }
}
