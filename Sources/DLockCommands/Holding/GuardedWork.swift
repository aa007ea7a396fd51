/// Processes whose guard ends them in time, even while this process is stopped.
protocol GuardedWork: Sendable {
    func setDeadlines(_ deadlines: GuardDeadlines?)
}

extension ChildProcess: GuardedWork {}
