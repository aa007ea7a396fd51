import DistributedLocks
import LockStores

/// A process that has a store, for tests that stop it and kill it. It obeys lines on its standard input, and writes
/// lines on its standard output.
///
/// ```
/// StoreProbe URL                      holds and waits for locks of a service: see LeaseProbe
/// StoreProbe URL chaos NAMES TTL USERS SEED
///                                     asks for locks at random, until it reads a line: see ChaosProbe; TTL is milliseconds
/// StoreProbe URL starved TTL          holds a lock while its threads are busy: see StarvedProbe
/// StoreProbe URL contestant ROLE NAME FOLDER LABEL PERIOD TTL
///                                     contends for a job or an election: see ContestantProbe
/// StoreProbe FOLDER claims            makes claims on a file store itself: see ClaimProbe
/// StoreProbe FOLDER stress NAME COUNT takes a lock time and again: see FileStoreLoad
/// StoreProbe FOLDER leaks NAME COUNT  opens and closes stores time and again: see FileStoreLoad
/// ```
@main
enum StoreProbe {
    static func main() async {
        do {
            try await run(Array(CommandLine.arguments.dropFirst()))
        } catch {
            Output.say("failed: \(error)")
            Output.exitWithFailure()
        }
    }

    private static func run(_ words: [String]) async throws {
        switch words.dropFirst().first {
        case nil where words.count == 1:
            let probe = LeaseProbe(try LockService(url: words[0]))
            Output.say("ready")
            for await line in Input.lines() { await probe.obey(line) }
            await probe.locks.close()
        case "chaos" where words.count == 6:
            var configuration = LockConfiguration()
            configuration.ttl = .milliseconds(Int64(words[3]) ?? 0)
            let probe = ChaosProbe(try LockService(url: words[0], configuration: configuration), names: words[2])
            Output.say("ready")
            let workload = WorkloadProbe(url: words[0], configuration: configuration, seed: UInt64(words[5]) ?? 0)
            let calls = Task { try await workload.run() }
            async let users: Void = probe.run(users: Int(words[4]) ?? 1, seed: UInt64(words[5]) ?? 0)
            for await _ in Input.lines() { break }
            probe.stop()
            calls.cancel()
            await users
            try await calls.value
            Output.say("finished")
        case "starved" where words.count == 3:
            let probe = try StarvedProbe(url: words[0], ttl: .milliseconds(Int64(words[2]) ?? 0))
            Output.say("ready")
            Input.read(probe.obey)
        case "contestant" where words.count == 8:
            try await ContestantProbe(url: words[0], Array(words.dropFirst(2))).run()
        case "claims" where words.count == 2:
            let probe = ClaimProbe(try FileStoreLoad.makeStore(words[0]))
            for await line in Input.lines() { try await probe.obey(line) }
            await probe.store.close()
        case "stress" where words.count == 4:
            try await FileStoreLoad.stress(words[0], try LockName(words[2]), Int(words[3]) ?? 0)
        case "leaks" where words.count == 4:
            try await FileStoreLoad.leaks(words[0], try LockName(words[2]), Int(words[3]) ?? 0)
        default: Output.say("what?")
        }
    }
}
