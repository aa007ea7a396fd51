import SystemCLibrary

// A program that libFuzzer drives (https://llvm.org/docs/LibFuzzer.html): scripts/fuzz builds and calls it. The
// environment variable DLOCK_FUZZ_TARGET names the target; the arguments are those of libFuzzer.

/// libFuzzer's loop: it calls `check` with the bytes of each case.
@_silgen_name("LLVMFuzzerRunDriver")
func runDriver(
    _ count: UnsafeMutablePointer<CInt>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ check: @convention(c) (UnsafePointer<UInt8>?, Int) -> CInt
) -> CInt

/// The target of this process.
private enum Chosen {
    static let target = getenv("DLOCK_FUZZ_TARGET").flatMap { FuzzTarget.named(String(cString: $0)) }
}

guard Chosen.target != nil else {
    for target in FuzzTarget.all { print(target.name) }
    exit(getenv("DLOCK_FUZZ_TARGET") == nil ? 0 : 64)
}

var count = CommandLine.argc
var arguments = CommandLine.unsafeArgv
let status = runDriver(&count, &arguments) { start, length in
    do {
        try Chosen.target?.check(Array(UnsafeBufferPointer(start: start, count: length)))
    } catch {
        "violated: \(error)\n".withCString { _ = write(STDERR_FILENO, $0, strlen($0)) }
        abort()
    }
    return 0
}
exit(status)
