public import DistributedLocks
public import NIOCore
import NetworkSupport

extension StoreKind {
    /// Namespaces of Kubernetes clusters.
    public static let kubernetes = StoreKind.kubernetes(eventLoopGroup: nil)

    /// The same kind, with stores on the application's event loops.
    public static func kubernetes(eventLoopGroup: (any EventLoopGroup)?) -> StoreKind {
        StoreKind.server(
            forms: [
                Form(
                    "kubernetes:[?option=value&...]",
                    "Leases in the namespace of the pod, or of the kubeconfig's context"
                ),
                Form("kubernetes://namespace[?option=value&...]", "Leases in this namespace"),
            ],
            example: "kubernetes://namespace",
            passwordVariable: nil,
            checks: { await KubernetesDiagnosis.run($0, $1) }
        ) { (configuration: KubernetesConfiguration, logger) throws(LockError) in
            try KubernetesStore(configuration, eventLoopGroup: eventLoopGroup, logger: logger)
        }
    }
}
