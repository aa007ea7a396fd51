# One leader among the pods; when the leader dies, the next pod starts the command.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scheduler
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scheduler-locks
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scheduler-locks
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: scheduler-locks}
subjects:
  - {kind: ServiceAccount, name: scheduler}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: scheduler
spec:
  replicas: 2
  selector:
    matchLabels: {app: scheduler}
  template:
    metadata:
      labels: {app: scheduler}
    spec:
      serviceAccountName: scheduler
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      terminationGracePeriodSeconds: 60
      containers:
        - name: scheduler
          image: registry.example.org/scheduler
          command: [dlock, lead, scheduler, --, ./scheduler]
          env:
            - name: DLOCK_STORE
              value: "kubernetes:"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          # Every pod that reaches the store is ready, leader or not: a rollout ends, and stops at a missing Role.
          readinessProbe:
            exec:
              command: [dlock, status, scheduler]
            periodSeconds: 30
            timeoutSeconds: 10
          # Only the leader runs the command, and so only the leader has to answer. The image needs curl.
          # A store that is unreachable or silent restarts no pod.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - "! timeout 4 dlock status --held-here scheduler || curl --fail --silent --max-time 5 http://localhost:8080/health"
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 3
