/// What the event loop of a store on a server can do for a program that has the loop to itself, such as `dlock serve`.
/// A store's ``LockStore/executor`` may conform. The protocol lets such a program be built without SwiftNIO.
package protocol EventLoopAccess: TaskExecutor {
    /// Runs an action after the jobs that are queued already. This is cheaper than a task.
    func execute(_ action: @escaping @Sendable () -> Void)

    /// Reads an anonymous pipe or a stream socket on the loop, which polls its connections between two reads.
    ///
    /// Returns when `receive` has returned `false`, when the input has ended or cannot be read here, or when the task
    /// is cancelled. All bytes that were read have been passed to `receive` by then. The descriptor is non-blocking
    /// during the call, and stays open.
    func read(_ descriptor: Int32, _ receive: @escaping @Sendable (ArraySlice<UInt8>) -> Bool) async
}
