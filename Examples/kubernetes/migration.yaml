# A migration that runs once for each version, before the service starts in any pod.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-locks
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-locks
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop-locks}
subjects:
  - {kind: ServiceAccount, name: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      serviceAccountName: shop
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: migrate
          image: registry.example.org/shop:v42
          command: [dlock, run, --slot, v42, --at-least-once, --wait, 30m, migrate, --, ./migrate]
          env:
            - name: DLOCK_STORE
              value: "kubernetes:"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
      containers:
        - name: shop
          image: registry.example.org/shop:v42
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
