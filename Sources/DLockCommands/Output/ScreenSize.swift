import CDLockChild

/// The size of a terminal, in characters.
struct ScreenSize: Hashable, Sendable {
    var columns: Int
    var rows: Int

    /// The size of the terminal behind a descriptor; `nil` without a terminal, or if its size is unknown.
    init?(of descriptor: Int32) {
        var (columns, rows): (Int32, Int32) = (0, 0)
        guard dlock_terminal_size(descriptor, &columns, &rows) else { return nil }
        self.init(columns: Int(columns), rows: Int(rows))
    }

    init(columns: Int, rows: Int) {
        self.columns = columns
        self.rows = rows
    }
}

extension String {
    /// The number of columns that the text takes. ANSI styles, from ESC to the next `m`, have no width.
    var width: Int {
        var isStyle = false
        return unicodeScalars.reduce(0) { width, scalar in
            guard isStyle || scalar == "\u{1B}" else { return width + scalar.columns }
            isStyle = scalar != "m"
            return width
        }
    }

    /// The text, cut to a number of columns. `…` stands for the missing rest. ANSI styles have no width, and are reset
    /// after a cut.
    func fitting(columns: Int) -> String {
        var result = String.UnicodeScalarView()
        var width = 0
        /// The text up to where `…` still has room after it.
        var cut: String.UnicodeScalarView?
        var isStyle = false
        for scalar in unicodeScalars {
            if scalar == "\u{1B}" { isStyle = true }
            if isStyle {
                result.append(scalar)
                if scalar == "m" { isStyle = false }
                continue
            }
            width += scalar.columns
            if width > columns - 1, cut == nil { cut = result }
            if width > columns {
                let isStyled = contains("\u{1B}")
                return String(cut ?? result) + "…" + (isStyled ? "\u{1B}[0m" : "")
            }
            result.append(scalar)
        }
        return self
    }
}

extension Unicode.Scalar {
    /// The width on a terminal. The estimate may be one column too high, since a text that is cut early does no harm.
    fileprivate var columns: Int {
        switch properties.generalCategory {
        case .nonspacingMark, .enclosingMark: 0
        // From U+1100 on, assume the double width of Hangul, East Asian scripts and emoji, except in the blocks of
        // punctuation, arrows and box drawing.
        default: value < 0x1100 ? 1 : (0x2000..<0x2600).contains(value) ? 1 : 2
        }
    }
}
