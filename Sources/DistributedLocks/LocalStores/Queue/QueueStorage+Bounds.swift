// Brings the bounds in line with the slots.

extension QueueStorage {
    /// Counts in the grants of a process that was killed, and passes over gone entries.
    ///
    /// - Returns: The first waiter.
    @discardableResult
    mutating func settle() throws(LockError) -> QueueMark<Tag>? {
        while control.granted < control.tail {
            switch try slot(at: control.granted) {
            case .live(let mark):
                guard let token = mark.token else { return mark }
                control.add(holder: mark.mode, token)
                control.waiters -= min(control.waiters, 1)
                control.granted += 1
            case .gone(_, let next):
                control.granted = min(max(next, control.granted + 1), control.tail)
            }
        }
        return nil
    }

    /// Moves the bounds inwards past gone entries; an empty queue begins at the first position again.
    mutating func trim() throws(LockError) {
        while control.first < control.tail, case .gone(_, let next) = try slot(at: control.first) {
            control.first = min(max(next, control.first + 1), control.tail)
        }
        control.granted = max(control.granted, control.first)
        while control.first < control.tail, case .gone(let previous, _) = try slot(at: control.tail - 1) {
            control.tail = max(min(previous.map { $0 + 1 } ?? control.first, control.tail - 1), control.first)
        }
        control.granted = min(control.granted, control.tail)
        if control.granted == control.first { control.holders = 0 }
        if control.granted == control.tail { control.waiters = 0 }
        guard control.isIdle else { return }
        let former = control
        control = QueueControl()
        control.lastToken = former.lastToken
        control.epoch = former.epoch
    }
}
