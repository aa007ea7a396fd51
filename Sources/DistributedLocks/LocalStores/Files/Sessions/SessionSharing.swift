/// Shares the two descriptors that keep a session alive with another process, so that its claims can outlast this one.
///
/// It is called before the session has a claim. Its result is called when the session ends, and closes the copies.
package typealias SessionSharing = @Sendable (_ lock: Int32, _ pipe: Int32) throws(LockError) -> @Sendable () -> Void
