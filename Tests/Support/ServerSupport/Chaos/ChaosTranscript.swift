import DistributedLocks
import HistoryChecking
import Workload

/// What a process has written down: see `Tests/Support/StoreProbe/ChaosProbe.swift`.
struct ChaosTranscript: Sendable {
    /// What the process is called.
    let process: String
    /// Whether the process was killed.
    let isKilled: Bool
    private(set) var holds: [ChaosHold] = []
    /// All events but those of holds.
    private(set) var events: [LockEvent] = []
    /// The requests that were lost, and why.
    private(set) var losses: [(time: Int, reason: String)] = []
    private(set) var workload: [WorkloadEvent] = []
    /// Whether the process has come to its end by itself.
    private(set) var isFinished = false

    /// Reads lines.
    ///
    /// - Parameters:
    ///   - lines: What the process has written.
    ///   - process: What it is called.
    ///   - firstID: What is added to the numbers of its requests.
    ///   - death: When it was certainly dead, if it was killed.
    init(_ lines: some Sequence<[Substring]>, process: String, firstID: Int, death: Int? = nil) {
        self.process = process
        isKilled = death != nil
        var requests: [Int: (name: String, time: Int, mode: LockMode)] = [:]
        var open: [Int: ChaosHold] = [:]
        for words in lines {
            isFinished = words.first == "finished"
            if words.first == "workload" {
                let line = words.dropFirst().joined(separator: " ")
                workload.append((try? WorkloadEvent(line: line)) ?? .violation("unreadable: \(line)"))
            }
            guard words.count >= 3, let number = Int(words[1]) else { continue }
            let id = firstID + number
            switch words[0] {
            case "asked":
                guard words.count == 6, let mode = LockMode(word: words[3]), let time = Int(words[5]) else { continue }
                let name = String(words[2])
                requests[id] = (name, time, mode)
                let wait = LockEvent.Wait(words[4])
                let asked = LockEvent.Kind.asked(id, process: process, name: name, mode: mode, wait)
                events.append(LockEvent(asked, at: .nanoseconds(time)))
            case "granted":
                guard words.count == 4, let token = UInt64(words[2]), let time = Int(words[3]) else { continue }
                open[id] = ChaosHold(
                    id: id,
                    process: process,
                    name: requests[id]?.name ?? "",
                    token: token,
                    asked: requests[id]?.time ?? time,
                    start: time,
                    end: time,
                    mode: requests[id]?.mode ?? .exclusive
                )
            case "valid": open[id]?.end = Int(words[2]) ?? 0
            case "downgrading":
                guard let time = Int(words[2]) else { continue }
                open[id]?.changes.append((time, .downgrading(id)))
            case "upgraded":
                guard words.count == 4, let token = UInt64(words[2]), let time = Int(words[3]) else { continue }
                open[id]?.end = time + 1
                open[id]?.changes.append((time, .upgraded(id, FencingToken(rawValue: token))))
            case "releasing":
                guard var hold = open.removeValue(forKey: id), let time = Int(words[2]) else { continue }
                hold.end = time
                holds.append(hold)
            case "lost":
                guard let hold = open.removeValue(forKey: id), let time = Int(words[2]) else { continue }
                holds.append(hold)
                losses.append((time, words[3...].joined(separator: " ")))
            case "denied":
                let reason = words.dropFirst(3).joined(separator: " ")
                events.append(LockEvent(.denied(id, reason: reason), at: .nanoseconds(Int(words[2]) ?? 0)))
            default: continue
            }
        }
        // The process was killed in the middle of these.
        holds += open.values.sorted { $0.id < $1.id }
        if let death { events.append(LockEvent(.died(process: process), at: .nanoseconds(death))) }
    }
}

extension LockEvent.Wait {
    fileprivate init(_ word: Substring) {
        self = word == "none" ? .none : word == "limited" ? .limited : .unlimited
    }
}
