extension KubernetesStore {
    /// The URL with the namespace and the context that are in use.
    package var resolvedURL: String { api.cluster.configuration.publicURL }
}
