/// Replaces `backtrace(3)` in the program with all tests.
///
/// Swift Testing calls it for every thrown error, even one that is caught, and prints none of the results. Tests of
/// faults throw very often. The backtrace of a crash does not use this function.
@_cdecl("backtrace")
public func emptyBacktrace(_: UnsafeMutablePointer<UnsafeMutableRawPointer?>?, _: Int32) -> Int32 { 0 }
