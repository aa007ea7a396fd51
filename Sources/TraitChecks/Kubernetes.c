#ifndef TRAIT_IS_ENABLED
#error KubernetesLocks needs the trait Kubernetes. Add "Kubernetes" to traits: in your dependency on swift-distributed-locks, or to --traits.
#endif
