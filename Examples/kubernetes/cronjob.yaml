# A job that must not run twice at a time, also when it is started by hand. Several clusters need a common store.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: report
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: report-locks
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: report-locks
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: report-locks}
subjects:
  - {kind: ServiceAccount, name: report}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: report
spec:
  schedule: "5 0 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          serviceAccountName: report
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile: {type: RuntimeDefault}
          restartPolicy: Never
          terminationGracePeriodSeconds: 60
          containers:
            - name: report
              image: registry.example.org/report
              # A busy lock must not count as success: a retry can find it still held by the pod that has failed.
              command: [dlock, run, --wait, 30m, report, --, ./report.sh]
              env:
                - name: DLOCK_STORE
                  value: "kubernetes:"
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
