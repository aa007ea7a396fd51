/// The facet of a store whose acquire ends with `CancellationError` when ``LockRequest/interruption`` is raised. It may
/// still wait for a reply that is under way.
///
/// For any other store the core runs each acquire that may wait in a task of its own, and cancels that.
package protocol Interruptible: AnyObject, LockStore {}
