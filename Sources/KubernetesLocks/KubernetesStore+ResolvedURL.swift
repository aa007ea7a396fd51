extension KubernetesStore {
    /// The URL with the namespace and the context that are in use. Another process that opens it gets the same locks,
    /// even if the kubeconfig's current context has changed.
    package var resolvedURL: String { api.cluster.configuration.publicURL }
}
