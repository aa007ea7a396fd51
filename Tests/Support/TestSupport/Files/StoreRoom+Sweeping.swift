import DistributedLocks
import Foundation

extension StoreRoom {
    /// By a clock that is set, every file is old. So a sweep would remove the draft of a note that is being written.
    func markAsSwept(at time: UnixTime) throws {
        let stamp = path + "/swept"
        let date = Date(timeIntervalSince1970: Double(time.microseconds) / 1e6)
        try Data().write(to: URL(fileURLWithPath: stamp))
        try FileManager.default.setAttributes([.modificationDate: date, .posixPermissions: 0o660], ofItemAtPath: stamp)
    }
}
