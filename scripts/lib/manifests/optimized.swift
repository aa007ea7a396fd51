// Appended to Package.swift by scripts/seeds and scripts/optimized: some test targets alone, for a release build that
// they can import with `@testable`.

let roots = (Context.environment["DISTRIBUTED_LOCKS_OPTIMIZED"] ?? "").split(separator: ",").map(String.init)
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
