import Synchronization
import SystemCLibrary

/// Has the kernel report the next write to a lock file, for the readers of a status: `inotify` on Linux.
final class ChangeWatch: Sendable {
    private struct State {
        /// Made on first use, since a user can have only a few.
        var queue: Descriptor?
        var names: [Int32: Set<LockName>] = [:]
        /// The inverse of `names`.
        var watches: [LockName: Set<Int32>] = [:]

        /// Forgets a watch, and returns its names.
        mutating func remove(_ watch: Int32) -> Set<LockName> {
            let removed = names.removeValue(forKey: watch) ?? []
            for name in removed {
                watches[name]?.remove(watch)
                if watches[name]?.isEmpty == true { watches[name] = nil }
            }
            return removed
        }
    }

    let observers = ChangeObservers<LockName>()
    private let state = Mutex(State())

    /// The descriptor that becomes readable at a change; -1 without one. It stays open.
    var descriptor: Int32 { state.withLock { $0.queue?.withNumber { $0 } } ?? -1 }

    #if os(Linux) || os(Android)
        /// Watches the file of `name` for one change, or the directory if there is no such file.
        ///
        /// - Returns: `false` if the system allows no watch.
        func add(_ name: LockName, in directory: LockDirectory) -> Bool {
            state.withLock { state in
                guard let queue = state.queue ?? (try? Descriptor.watchingFiles()) else { return false }
                state.queue = queue
                func watch(_ fileName: String, _ events: Int32) -> Bool {
                    let mask = UInt32(events | IN_DELETE_SELF | IN_MOVE_SELF | IN_DONT_FOLLOW) | IN_ONESHOT
                    let path = directory.path(ofLock: fileName)
                    let watch = queue.withNumber { inotify_add_watch($0, path, mask) }
                    guard watch >= 0 else { return false }
                    state.names[watch, default: []].insert(name)
                    state.watches[name, default: []].insert(watch)
                    return true
                }
                let fileName = LockFileName.encode(name)
                if watch(fileName, IN_MODIFY | IN_ATTRIB) { return true }
                guard watch("", IN_CREATE | IN_MOVED_TO) else { return false }
                // The file may have been created meanwhile.
                return (try? directory.locks.attributes(of: fileName)) == nil || watch(fileName, IN_MODIFY | IN_ATTRIB)
            }
        }

        /// Stops watching a name, unless it still has a reader. `onRemoved` runs before a new reader can watch it.
        func removeIfUnobserved(_ name: LockName, onRemoved: () -> Void) {
            state.withLock { state in
                guard !observers.contains(name) else { return }
                for watch in state.watches.removeValue(forKey: name) ?? [] {
                    state.names[watch]?.remove(name)
                    guard state.names[watch]?.isEmpty == true else { continue }
                    state.names[watch] = nil
                    _ = state.queue?.withNumber { inotify_rm_watch($0, numericCast(watch)) }
                }
                onRemoved()
            }
        }

        /// The names that have changed since the last call.
        func takeChanged() -> [LockName] {
            state.withLock { state in
                let events = state.queue?.takeFileEvents() ?? []
                let hasGaps = events.contains { $0.mask & UInt32(IN_Q_OVERFLOW) != 0 }
                let watches = hasGaps ? Array(state.names.keys) : events.map(\.watch)
                return watches.flatMap { state.remove($0) }
            }
        }
    #else
        func add(_ name: LockName, in directory: LockDirectory) -> Bool { false }
        func removeIfUnobserved(_ name: LockName, onRemoved: () -> Void) {}
        func takeChanged() -> [LockName] { [] }
    #endif
}
