import LockStores

/// A command names a store that this `dlock` was built without.
struct DisabledStoreError: ExitingError {
    let store: StoreTrait
    /// The variable or file that names the store; `nil` for the command line.
    var source: String?
    /// The stores that this build lacks.
    var disabledStores = StoreRegistry.standard.disabledStores

    var exitCode: Int32 { DLockExit.usage }

    var description: String {
        let origin = source.map { ", which \($0) names" } ?? ""
        return """
            this dlock was built without \(store.storeName)\(origin). In its checkout, run '\(buildCommand)', and then \
            call "$(swift build --show-bin-path)/dlock"
            """
    }

    /// Builds `dlock` with the traits of this build, and with that of the store.
    var buildCommand: String {
        let stores = StoreTrait.all.filter { $0 == store || !disabledStores.contains($0) }
        var traits = ["Command"] + stores.map(\.name)
        if Self.hasZooKeeperSASL, stores.contains(.zooKeeper) { traits.append("ZooKeeperSASL") }
        if Self.hasFingerprints { traits.append("Fingerprints") }
        return "swift build --traits \(traits.joined(separator: ",")) --product dlock"
    }

    #if ZooKeeperSASL
        private static let hasZooKeeperSASL = true
    #else
        private static let hasZooKeeperSASL = false
    #endif

    #if Fingerprints
        private static let hasFingerprints = true
    #else
        private static let hasFingerprints = false
    #endif
}
