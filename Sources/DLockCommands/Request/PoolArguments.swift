import ArgumentParser
import DistributedLocks

/// `--one-of`, `--count` and `--pick`. Bad values throw `ValidationError`.
struct PoolArguments: Sendable {
    var resources: [String] = []
    var count: Int?
    var pick: ResourcePick?

    var isGiven: Bool { !resources.isEmpty }

    /// Splits a list, as ``ForeignText``, at commas and line ends. It may end in a comma.
    static func readList(_ text: String) throws -> [String] {
        guard let list = String(validating: ForeignText.decode(text), as: UTF8.self) else {
            throw ValidationError("resources are UTF-8 text")
        }
        var parts = list.unicodeScalars.split(separator: ",", omittingEmptySubsequences: false).map { part in
            part.split { $0 == "\n" || $0 == "\r" }.map { String($0).withoutUnseenEnds }.filter { !$0.isEmpty }
        }
        if parts.count > 1, parts.last == [] { parts.removeLast() }
        return parts.flatMap { $0.isEmpty ? [""] : $0 }
    }

    static func readPick(_ text: String) throws -> ResourcePick {
        guard let pick = ResourcePick(rawValue: text.withoutUnseenEnds) else {
            throw ValidationError("it is first or random")
        }
        return pick
    }

    func check(_ name: LockName) throws {
        guard isGiven else {
            guard count == nil, pick == nil else { throw ValidationError("--count and --pick need --one-of") }
            return
        }
        do {
            try PoolLocks.check(resources, of: name)
            try PoolLocks.check(count: count ?? 1, of: resources.count)
        } catch {
            throw ValidationError("--one-of: \(error)")
        }
    }

    func locks(_ name: LockName, _ service: LockService, options: LockOptions) throws -> PoolLocks {
        try PoolLocks(service, name, resources: resources, pick: pick ?? .first, options: options)
    }

    /// Warns of a list in another notation, and of resources that are locked by their own names.
    func warn(names: [LockName]) {
        if let resource = resources.first(where: looksLikeList) {
            Console.error(
                "warning: --one-of takes \(resource.debugDescription) as the name of one resource; write a list as 0,1,2,3"
            )
        }
        for name in names where !isGiven {
            guard let pool = PoolLocks.pool(of: name) else { continue }
            Console.error(
                printable(
                    "warning: a drain of the pool \"\(pool.name)\" does not wait for \"\(name)\"; use --next --one-of \(pool.resource) \(pool.name)"
                )
            )
        }
    }

    /// Warns of a waiter that keeps all resources from later waiters.
    func warnOfLongList(_ locks: PoolLocks) {
        guard !locks.publishesList(count: count ?? 1) else { return }
        Console.error(
            """
            warning: the list of --one-of is too long to publish, so later waiters cannot pass this one, even for other \
            resources; use shorter names
            """
        )
    }

    func looksLikeList(_ resource: String) -> Bool {
        if Self.isRange(resource) || Placeholder.occurs(in: resource) { return true }
        if let first = resource.first, "[{(\"'#".contains(first) { return true }
        // Full-width and ideographic commas.
        if resource.contains(where: { "\u{FF0C}\u{3001}".contains($0) }) { return true }
        if zip(resource, resource.dropFirst()).contains(where: { $0 == "." && $1 == "." }) { return true }
        return resources.count == 1 && resource.contains { " ;|".contains($0) }
    }

    /// `0-3`, `gpu0-gpu3` or `gpu[0-3]`, also with an en dash or an em dash.
    private static func isRange(_ resource: String) -> Bool {
        let inBrackets = resource.drop { $0 != "[" }.dropFirst().prefix { $0 != "]" }
        let range = inBrackets.isEmpty ? resource[...] : inBrackets
        let bounds = range.split { "-\u{2013}\u{2014}".contains($0) }
        guard bounds.count == 2 else { return false }
        let stem = bounds[0].prefix { !$0.isNumber }
        let numbers = bounds.filter { $0.hasPrefix(stem) }.compactMap { Int($0.dropFirst(stem.count)) }
        return numbers.count == 2 && numbers[0] < numbers[1]
    }
}
