import DistributedLocks

#if Kubernetes
    import KubernetesLocks
#endif

extension LockStore {
    /// The store's URL with the defaults that were chosen when it was opened, and that can change meanwhile, as by
    /// `kubectl config use-context`; `nil` for a store without such defaults.
    package var pinnedURL: String? {
        #if Kubernetes
            (self as? KubernetesStore)?.resolvedURL
        #else
            nil
        #endif
    }
}
