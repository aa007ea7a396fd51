// Appended to Package.swift by scripts/fuzz: the targets and properties of FuzzTests as a program that libFuzzer
// drives, instead of as tests of its corpus.

let libFuzzer = Context.environment["DISTRIBUTED_LOCKS_LIBFUZZER"] ?? ""
let fuzzedModules = package.targets.filter { $0.name == "FuzzTests" }.flatMap(\.dependencies)
let instrumented: [SwiftSetting] = [.unsafeFlags(["-sanitize=fuzzer", "-enable-testing"])]
package.targets.removeAll { $0.type == .test }
for target in package.targets { target.swiftSettings = target.swiftSettings.map { $0 + instrumented } }
package.targets.append(
    .executableTarget(
        name: "Fuzzer",
        dependencies: fuzzedModules,
        path: "Tests/Portable/FuzzTests",
        exclude: ["Corpus", "CorpusTests.swift"],
        swiftSettings: swiftSettings + instrumented,
        linkerSettings: [.unsafeFlags([libFuzzer, "-lstdc++", "-lm"])]
    )
)
