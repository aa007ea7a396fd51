import DistributedLocks
import LockStores

extension StoreNaming {
    /// Says which place names the store, and whether other processes are likely to use another one.
    func findings(about choice: StoreChoice, _ environment: @escaping (String) -> String?, _ file: StoreFile)
        -> [Finding]
    {
        let check = Finding.Check("store", why: "Only processes that use the same store exclude each other.")
        let remedy = "Name one store for all processes, in \(file.path) or in DLOCK_STORE."
        var problems: [Finding] = []
        if choice.kind?.isWithinProcess == true {
            problems.append(check.warning("the locks are visible only to this process", remedy: remedy))
        }
        // Those processes lack libpq's variables too.
        let bareEnvironment: (String) -> String? = { $0.hasPrefix("PG") ? nil : environment($0) }
        if choice.source == .variable, let text = try? file.read(),
            let other = try? StoreRegistry.standard.store(at: text, environment: bareEnvironment),
            other.url != choice.store.url
        {
            let found = "cron, sudo and systemd lack DLOCK_STORE, and use \(other.url) from \(file.path)"
            problems.append(check.warning(found, remedy: remedy))
        }
        if choice.source == .variable, case .failure(let error) = Result(catching: file.read) {
            let found = "cron, sudo and systemd lack DLOCK_STORE, and would fail: \(error)"
            problems.append(check.warning(found, remedy: "Repair \(file.path), or remove it."))
        }
        let source =
            switch choice.source {
            case .argument: "named by --store"
            case .variable: "named by DLOCK_STORE"
            case .file: "named by \(file.path)"
            case .nowhere:
                """
                none is named, so it is the folder of this user on this machine; jobs, leaders, sequences, pools and \
                the clients need a named store
                """
            }
        return [check.ok(source)] + problems
    }
}
