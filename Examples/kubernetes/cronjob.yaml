# A job that must not run twice at a time, also when several clusters or jobs share it.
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
          restartPolicy: Never
          terminationGracePeriodSeconds: 60
          containers:
            - name: report
              image: registry.example.org/report
              command: [dlock, run, --no-wait, --conflict-exit-code, "0", report, --, ./report.sh]
              env:
                - name: DLOCK_STORE
                  value: redis://locks@redis?password-file=/run/secrets/redis/password
              volumeMounts:
                - name: redis
                  mountPath: /run/secrets/redis
                  readOnly: true
          volumes:
            - name: redis
              secret:
                secretName: redis
