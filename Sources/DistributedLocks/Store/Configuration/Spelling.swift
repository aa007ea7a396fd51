/// Finds the valid word that is closest to a misspelt one.
package enum Spelling {
    /// The candidate with the fewest changed letters, if these are at most a third of the word.
    ///
    /// - Parameters:
    ///   - word: The word as it was written.
    ///   - candidates: The valid words.
    /// - Returns: The nearest candidate; `nil` if none is near.
    package static func nearest(to word: String, among candidates: [String]) -> String? {
        let word = word.lowercased()
        // Longer texts are no misspelt words, and comparing them would take long.
        guard word.utf8.count <= 40 else { return nil }
        let nearest = candidates.map { ($0, distance(word, $0.lowercased())) }.min { $0.1 < $1.1 }
        guard let (candidate, distance) = nearest, distance * 3 <= max(word.count, candidate.count) else { return nil }
        return candidate
    }

    /// How many letters have to be added, removed, changed or swapped with the next one to make one word of the other
    /// (optimal string alignment).
    private static func distance(_ left: String, _ right: String) -> Int {
        let (left, right) = (Array(left), Array(right))
        var (before, row) = ([Int](), Array(0...right.count))
        for (index, letter) in left.enumerated() {
            var next = [index + 1]
            for column in right.indices {
                var least = min(row[column] + (letter == right[column] ? 0 : 1), row[column + 1] + 1, next[column] + 1)
                if index > 0, column > 0, letter == right[column - 1], left[index - 1] == right[column] {
                    least = min(least, before[column - 1] + 1)
                }
                next.append(least)
            }
            (before, row) = (row, next)
        }
        return row[right.count]
    }
}
