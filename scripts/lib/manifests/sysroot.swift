// Appended to Package.swift by `scripts/build-release --sysroot`: links dlock to the C library in a folder, in place of
// this system's.

let sysroot = Context.environment["DISTRIBUTED_LOCKS_SYSROOT"] ?? ""
let linkerOptions = ["--sysroot=\(sysroot)", "--gcc-toolchain=/usr"].flatMap { ["-Xclang-linker", $0] }
package.targets.first { $0.name == "dlock" }?.linkerSettings = [.unsafeFlags(linkerOptions)]
