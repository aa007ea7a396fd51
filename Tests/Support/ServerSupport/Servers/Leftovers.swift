import Foundation
import Glibc
import Synchronization
import TestSupport

/// Servers that serve a whole run are cleaned up as well: globals are never released.
enum Leftovers {
    private struct State {
        var isArmed = false
        var servers: [any TestServer] = []
        var folders: [TemporaryFolder] = []
    }

    private static let state = Mutex(State())

    /// When the process ends, these servers do, and their folders are removed.
    static func end(atExit servers: [any TestServer]) {
        arm()
        state.withLock { $0.servers += servers }
    }

    /// When the process ends, this folder is removed.
    static func remove(atExit folder: TemporaryFolder) {
        arm()
        state.withLock { $0.folders.append(folder) }
    }

    private static func arm() {
        let isFirst = state.withLock { state in
            defer { state.isArmed = true }
            return !state.isArmed
        }
        if isFirst { atexit { Leftovers.removeAll() } }
    }

    private static func removeAll() {
        let (servers, folders) = state.withLock { ($0.servers, $0.folders) }
        for server in servers { server.process.end(.now) }
        for folder in servers.map({ $0.folder }) + folders { try? FileManager.default.removeItem(atPath: folder.path) }
    }
}
