import DistributedLocks

#if Kubernetes
    import KubernetesLocks
#endif

extension LockStore {
    /// The store's URL with the defaults that were chosen when it was opened, and that can change meanwhile, as by
    /// `kubectl config use-context`; `nil` for a store without such defaults.
    package var pinnedURL: String? {
        #if Kubernetes
            guard let store = self as? KubernetesStore else { return nil }
            // The type selects the store's own property instead of this one.
            return store.pinnedURL as String
        #else
            return nil
        #endif
    }
}
