public import DistributedLocks
import Logging

extension StoreKind {
    /// Folders, for the processes of one machine.
    public static let file = StoreKind(
        name: "folder",
        schemes: ["file"],
        forms: [
            Form(StoreRegistry.local, "the default folder, for the processes of your user on this machine"),
            Form("file:///folder, or a path with a slash", "a folder, for the processes of one machine"),
            Form("file:///folder?group=name", "a folder that root has prepared for the members of a Unix group"),
        ],
        example: "file:///folder"
    ) { (url, _) throws(LockError) in
        guard let url = FileURL(url) else {
            throw .invalid(
                "the file URL does not name a folder; write file:///folder, without options other than ?group=NAME"
            )
        }
        guard url.isLocal else {
            throw .invalid("the host of a file URL must be this machine; write file:///folder, with three slashes")
        }
        return .folder(url.path, group: url.group)
    }
}

extension NamedStore {
    /// The store in a folder.
    ///
    /// - Parameter path: The path of the folder, absolute or from the current folder.
    /// - Returns: The store.
    public static func folder(_ path: String) -> NamedStore { folder(path, group: nil) }

    fileprivate static func folder(_ path: String, group: String?) -> NamedStore {
        guard let path = FileURL.absolutePath(path) else {
            return NamedStore(url: "file:" + PercentCoding.encode(path, also: "/")) { _ throws(LockError) in
                throw .invalid(
                    "the current folder no longer exists, so \(path) cannot be found; write an absolute path"
                )
            }
        }
        var configuration = FileStoreConfiguration(directory: path)
        configuration.group = group
        let url = FileURL.text(of: path) + (group.map { "?group=" + PercentCoding.encode($0) } ?? "")
        var store = NamedStore(
            url: url,
            isMissing: { group == nil && FileURL.isMissing(path) && FileStore.isEmpty(without: path) }
        ) {
            [configuration] (logger) throws(LockError) in
            if let sign = path.unseenSign {
                logger.escaping.warning(
                    "there is \(sign) at the end of \(path.debugDescription); it counts as a part of the folder's name"
                )
            }
            return try FileStore(configuration)
        }
        store.checks = { [configuration] in await FolderDiagnosis(configuration, $0).run() }
        return store
    }
}
