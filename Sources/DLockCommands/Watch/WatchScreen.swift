import DistributedLocks
import Synchronization

/// The live picture of `dlock watch`. It is drawn on the terminal's alternate screen, so that the text from before
/// `dlock watch` is there again afterwards.
final class WatchScreen: Sendable {
    private let style = Style(forTerminal: true)
    /// The picture, while the other screen is shown.
    private let picture = Mutex<String?>(nil)

    /// Shows the present state.
    ///
    /// - Parameters:
    ///   - names: The names in use, as the store last reported them.
    ///   - outage: The error of the last look, if it failed.
    func show(_ names: [LockStatus], outage: LockError? = nil) {
        let size = ScreenSize(of: 1) ?? ScreenSize(columns: 80, rows: 24)
        let text = lines(names, outage: outage, size: size).joined(separator: "\n")
        let isNew = picture.withLock { picture in
            defer { picture = text }
            return picture == nil
        }
        Console.output((isNew ? "\u{1B}[?1049h" : "") + "\u{1B}[H\u{1B}[2J" + text)
    }

    /// Returns to the screen from before, and leaves the last picture there.
    func close() {
        guard let text = picture.withLock({ $0.take() }) else { return }
        Console.output("\u{1B}[?1049l" + text + "\n")
    }

    /// The picture: the names that fit on the screen, and the number of the others.
    func lines(_ names: [LockStatus], outage: LockError?, size: ScreenSize) -> [String] {
        let text = StatusText(style: style, now: WallClock.system.now, columns: size.columns)
        var lines: [String] = []
        if let outage {
            lines.append(style.red("\(printable(outage.description)); retrying. The last known state:"))
        }
        let all = names.isEmpty ? [[style.dim("nothing is locked")]] : names.map(text.lines)
        if lines.count + all.joined().count <= size.rows {
            lines += all.joined()
        } else {
            let room = size.rows - 1
            let before = lines.count
            var shown = 0
            while lines.count + all[shown].count <= room {
                lines += all[shown]
                shown += 1
            }
            // The first name alone can have more waiters than there are rows.
            if shown == 0 { lines += all[0].prefix(max(1, room - before)) }
            lines.append(style.dim(shown == 0 ? "… and more" : "… and \(all.count - shown) more"))
        }
        return lines.map { $0.fitting(columns: size.columns) }
    }
}
