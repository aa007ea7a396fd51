/// Processes that run under a lock, and whose guard process ends them at their deadlines even while this process is
/// stopped.
protocol GuardedWork: Sendable {
    func setDeadlines(_ deadlines: GuardDeadlines?)
}

extension ChildProcess: GuardedWork {}
