import Foundation

/// Chooses the size of a test: the usual one, or the larger one of `scripts/test --soak`.
package func sized<Value>(_ usual: Value, soak: Value) -> Value {
    ProcessInfo.processInfo.environment["DLOCK_SOAK"] == nil ? usual : soak
}
