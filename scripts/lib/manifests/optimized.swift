// Appended to Package.swift by `build_optimized` of scripts/lib/build.sh: some test targets alone, for a release build
// that they can import with `@testable`.

/// The names of these targets, and of all targets of this package that they depend on, directly or not.
@MainActor func allTargets(below roots: [String]) -> [String] {
    var names = roots
    var index = 0
    while index < names.count {
        for name in directTargets(below: names[index]) where !names.contains(name) { names.append(name) }
        index += 1
    }
    return names
}

@MainActor func directTargets(below name: String) -> [String] {
    (package.targets.first { $0.name == name }?.dependencies ?? []).compactMap { dependency in
        switch dependency {
        case .byNameItem(let name, _), .targetItem(let name, _): name
        default: nil
        }
    }
}

/// Each is a target, or `TARGET/FOLDER` for only one folder of it.
let choices = (Context.environment["DISTRIBUTED_LOCKS_OPTIMIZED"] ?? "").split(separator: ",")
var roots: [String] = []
for choice in choices {
    let parts = choice.split(separator: "/", maxSplits: 1).map(String.init)
    roots.append(parts[0])
    guard parts.count == 2 else { continue }
    package.targets.first { $0.name == parts[0] }?.sources = [parts[1]]
}
let needed = allTargets(below: roots)
package.targets.removeAll { !needed.contains($0.name) }
package.products = []
for target in package.targets {
    target.swiftSettings?.append(.unsafeFlags(["-enable-testing"]))
    // A simulation runs on one thread, so it needs no atomic reference counts. What starts that thread does.
    guard roots == ["SimulationTests"] else { continue }
    target.swiftSettings?.append(.unsafeFlags(["-enforce-exclusivity=unchecked"]))
    guard target.type != .test || ["RedisFake", "KubernetesFake"].contains(target.name) else { continue }
    target.swiftSettings?.append(.unsafeFlags(["-Xfrontend", "-assume-single-threaded"]))
}

// A release build compiles whole modules. SwiftPM then recompiles a target only when a direct dependency has changed,
// and would link stale code after a change further down.
for target in package.targets where target.type == .test {
    let direct = directTargets(below: target.name)
    target.dependencies += allTargets(below: direct).dropFirst(direct.count).map { .target(name: $0) }
}

#if compiler(<6.3)
    // Debian's Swift 6.2 fails an assertion when it optimizes the subclasses in the fake servers. They are not under test.
    for target in package.targets where target.name.hasSuffix("Fake") {
        target.swiftSettings?.append(.unsafeFlags(["-Onone"]))
    }
    // Its exit tests cannot capture values.
    package.targets.first { $0.name == "AllStoresTests" }?.exclude.append("Service/EventLoopGroupTests.swift")
#endif
