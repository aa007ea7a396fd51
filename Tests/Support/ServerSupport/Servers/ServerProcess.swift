import Foundation
import Synchronization
import TestSupport

/// The ports, the files and the process of a ``TestServer``. They outlast a restart.
package final class ServerProcess: Sendable {
    let port: Int
    let tlsPort: Int?
    let folder: TemporaryFolder
    /// Where the data of the server are.
    package let dataFolder: String
    let child = Mutex<ChildProgram?>(nil)

    /// Chooses the ports and makes the folders. The data are on the disk, if there is one.
    package init(port: Int? = nil, hasTLS: Bool, disk: SmallDisk?) throws {
        self.port = try port ?? Descriptors.freePort()
        tlsPort = hasTLS ? try Descriptors.freePort() : nil
        folder = TemporaryFolder()
        dataFolder = disk?.file("data") ?? folder.file("data")
        try emptyDataFolder()
    }

    /// Replaces the folder of the data with an empty folder.
    package func emptyDataFolder() throws {
        try? FileManager.default.removeItem(atPath: dataFolder)
        try FileManager.default.createDirectory(atPath: dataFolder, withIntermediateDirectories: false)
    }

    /// Starts the program, unless it runs, and does not wait for it.
    package func launch(_ words: [String]) throws {
        let output = try Descriptors.appending(to: folder.file("log"))
        defer { close(output) }
        try child.withLock { child in
            if child == nil { child = try ChildProgram(words, output: output, errors: output) }
        }
    }

    /// Blocks until the server is ready. Throws with its log if it ends instead, or exceeds `waitTimeout`.
    package func wait(until isReady: () -> Bool) throws {
        let program = child.withLock { $0 }
        let isInTime = blockUntil { program?.isRunning != true || isReady() }
        if isInTime, program?.isRunning == true { return }
        let trouble =
            program?.isRunning == true ? "does not serve" : "has ended with status \(program?.exitStatus ?? 0)"
        end(.now)
        throw TestFailure("the server on port \(port) \(trouble). Its log:\n\(folder.text("log"))")
    }

    /// Ends the program, if it runs. Blocks until it is gone.
    package func end(_ manner: ChildProgram.Manner) {
        child.withLock { $0.take() }?.end(manner)
    }
}
