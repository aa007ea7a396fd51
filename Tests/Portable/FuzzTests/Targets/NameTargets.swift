@testable import DistributedLocks
@testable import RedisLocks
@testable import ZooKeeperLocks

extension FuzzTarget {
    /// Two names of locks, with a zero byte between: different names have different files, keys and nodes, and what is
    /// written is read as the same name.
    static let names = FuzzTarget(name: "names") { bytes in
        var input = Input(bytes)
        let prefix = ["", "app:", "{", "a{b}"][Int(input.choice() & 3)]
        let names = input.parts(atMost: 2).compactMap { try? LockName(bytes: $0) }
        for name in names { try check(name, prefix) }
        guard names.count == 2 else { return }
        let (one, other) = (names[0], names[1])
        let areSame = one.bytes == other.bytes
        try require((one == other) == areSame, "names are equal if their bytes are")
        try require(!areSame || one.hashValue == other.hashValue, "equal names have equal hashes")
        try require(
            (one < other) == one.bytes.lexicographicallyPrecedes(other.bytes),
            "names are ordered by their bytes"
        )
        try require(
            (LockFileName.encode(one) == LockFileName.encode(other)) == areSame,
            "names have files of their own"
        )
        for paths in mappings where !paths.areNested {
            try require(
                (try paths.path(of: one).utf8.elementsEqual(try paths.path(of: other).utf8)) == areSame,
                "names have nodes of their own"
            )
        }
        guard let keys = try? LockKeys(one, prefix: prefix), let others = try? LockKeys(other, prefix: prefix) else {
            return
        }
        let all = Set([keys.lock] + LockKeys.Companion.allCases.map { keys.companion($0) })
        let allOthers = Set([others.lock] + LockKeys.Companion.allCases.map { others.companion($0) })
        try require(all.count == 5, "the keys of a lock are different ones")
        try require(areSame ? all == allOthers : all.isDisjoint(with: allOthers), "names have keys of their own")
    }

    private static let mappings = [
        LockPaths(mapping: .escaped, chroot: ""), LockPaths(mapping: .escaped, chroot: "/app"),
        LockPaths(mapping: .nested, chroot: ""),
    ]

    private static func check(_ name: LockName, _ prefix: String) throws {
        let file = LockFileName.encode(name)
        try require(
            file.utf8.count <= 255 && file.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != 0x2F },
            "a file name is plain"
        )
        try require(!file.hasPrefix(".") && file.hasSuffix(LockFileName.suffix), "a lock file is visible")
        for paths in mappings {
            guard let path = try? paths.path(of: name) else {
                try require(paths.areNested, "every name has an escaped path")
                continue
            }
            try require(ZooKeeperPath.isAbsolute(path), "a path is one that servers accept")
            try require(paths.areNested || !path.utf8.dropFirst().contains(0x2F), "an escaped name is one node")
            guard !paths.areNested || !name.bytes.starts(with: [0x2F]) else { continue }
            try require(paths.name(of: path)?.bytes == name.bytes, "the name of a path is that which made it")
        }
        guard let keys = try? LockKeys(name, prefix: prefix) else { return }
        try require(LockKeys.lock(besides: keys.lock) == nil, "a lock stands beside no other lock")
        for companion in LockKeys.Companion.allCases {
            try require(
                LockKeys.lock(besides: keys.companion(companion)) == keys.lock,
                "a key beside a lock tells the lock"
            )
        }
    }
}
