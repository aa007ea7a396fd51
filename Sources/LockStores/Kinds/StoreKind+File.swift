public import DistributedLocks
import Logging

extension StoreKind {
    /// Folders, for the processes of one machine.
    public static let file = StoreKind(
        name: "folder",
        schemes: ["file"],
        forms: [Form("file:///folder, or a path with a slash", "a folder, for the processes of one machine")],
        example: "file:///folder"
    ) { (url, _) throws(LockError) in
        guard let url = FileURL(url) else {
            throw .invalid("the file URL does not name a folder; write file:///folder, without options")
        }
        guard url.isLocal else {
            throw .invalid("the host of a file URL must be this machine; write file:///folder, with three slashes")
        }
        return .folder(url.path)
    }
}

extension NamedStore {
    /// The store in a folder.
    ///
    /// - Parameter path: The path of the folder, absolute or from the current folder.
    /// - Returns: The store.
    public static func folder(_ path: String) -> NamedStore {
        guard let path = FileURL.absolutePath(path) else {
            return NamedStore(url: "file:" + PercentCoding.encode(path, also: "/")) { _ throws(LockError) in
                throw .invalid(
                    "the current folder no longer exists, so \(path) cannot be found; write an absolute path"
                )
            }
        }
        var store = NamedStore(url: FileURL.text(of: path), isMissing: { FileURL.isMissing(path) }) {
            (logger) throws(LockError) in
            if let sign = path.unseenSign {
                logger.escaping.warning(
                    "there is \(sign) at the end of \(path.debugDescription); it counts as a part of the folder's name"
                )
            }
            return try FileStore(directory: path)
        }
        store.checks = { await FolderDiagnosis(FileStoreConfiguration(directory: path), $0).run() }
        return store
    }
}
