extension KubernetesStore {
    /// The URL with the namespace and the context that are in use.
    package var pinnedURL: String { api.cluster.configuration.publicURL }
}
