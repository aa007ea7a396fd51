#if Redis || ZooKeeper || Postgres || Kubernetes
    import NIOCore
#endif

/// The threads of SwiftNIO's singletons. By default each core gets an event loop and a thread for blocking work.
package enum SharedThreads {
    /// Sizes them for a process with one store, whatever the environment says.
    ///
    /// Only for the start of a program: SwiftNIO traps if its singletons have been used or sized before.
    package static func sizeForOneStore() {
        #if Redis || ZooKeeper || Postgres || Kubernetes
            NIOSingletons.groupLoopCountSuggestion = 1
            // Only the credential plugins of Kubernetes run there.
            NIOSingletons.blockingPoolThreadCountSuggestion = 2
        #endif
    }
}
