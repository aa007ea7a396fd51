import DistributedLocks
import SystemCLibrary

/// Finds the enclosing `dlock` processes that cannot end before this one does.
///
/// That is certain only if each process in between is blocked in `wait` for its only child, as a shell is for a simple
/// command. Anything else may go on by itself: a script with a background job, a pipeline, `timeout`, a program with
/// threads. The facts come from `/proc`; without it nothing is certain.
struct AwaitingHolds {
    let clock: LeaseClock

    /// A parent that has just started its child may not have begun to wait yet.
    private static let mostReadings = 30
    private static let pause = Duration.milliseconds(1)

    /// The owners of those holds whose `dlock` awaits this process.
    func owners(among holds: [OuterHold]) async -> Set<OwnerID> {
        let all = Set(holds.map(\.owner))
        var found: Set<OwnerID> = []
        var (child, parent) = (getpid(), getppid())
        // Process 1 adopts orphans, which it does not await.
        while found != all, parent > 1, let program = Self.program(of: parent) {
            if program == Self.program(of: getpid()) {
                let environment = Self.read("environ", of: parent)
                guard !environment.isEmpty else { break }
                // What this dlock has not inherited was acquired by it, or inside it.
                found = all.subtracting(Self.inheritedOwners(in: environment))
            } else if await !waits(parent, onlyFor: child) {
                break
            }
            guard let next = Self.status(of: parent)["PPid"].flatMap({ pid_t($0) }) else { break }
            (child, parent) = (parent, next)
        }
        return found
    }

    private func waits(_ parent: pid_t, onlyFor child: pid_t) async -> Bool {
        for _ in 0..<Self.mostReadings {
            let before = Self.status(of: parent)
            let children = Self.read("task/\(parent)/children", of: parent)
            let place = Self.read("wchan", of: parent)
            let after = Self.status(of: parent)
            guard after["Threads"] == "1", children == "\(child) " else { return false }
            // If it has run between the readings, it may have waited for another child.
            let isUnchanged = ["State", "voluntary_ctxt_switches"].allSatisfy { before[$0] == after[$0] }
            if isUnchanged, before["State"]?.first == "S", place != "0" { return place == "do_wait" }
            guard (try? await clock.sleep(for: Self.pause)) != nil else { break }
        }
        return false
    }

    private static func inheritedOwners(in environment: String) -> [OwnerID] {
        let start = "\(OuterHold.variable)="
        let entry = environment.split(separator: "\0").first { $0.hasPrefix(start) } ?? ""
        return entry.dropFirst(start.count).split(separator: " ").compactMap { SurroundingHolds.Hold($0)?.lock.owner }
    }

    /// The device and inode of a process's executable; `nil` if the process is out of reach.
    private static func program(of process: pid_t) -> [UInt64]? {
        var info = stat()
        guard stat("/proc/\(process)/exe", &info) == 0 else { return nil }
        return [UInt64(truncatingIfNeeded: info.st_dev), UInt64(info.st_ino)]
    }

    private static func status(of process: pid_t) -> [Substring: Substring] {
        var fields: [Substring: Substring] = [:]
        for line in read("status", of: process).split(separator: "\n") {
            let parts = line.split(separator: "\t", maxSplits: 1)
            if parts.count == 2 { fields[parts[0].dropLast()] = parts[1] }
        }
        return fields
    }

    private static func read(_ file: String, of process: pid_t) -> String {
        Descriptor.text(of: "/proc/\(process)/\(file)")
    }
}
