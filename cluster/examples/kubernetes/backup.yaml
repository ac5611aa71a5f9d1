# A daily backup that is kept for seven days. docs/operate/kubernetes.md creates the claim and the Secret.
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: verdict}
spec:
  schedule: "17 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A run that hangs must not keep the next one from starting.
      activeDeadlineSeconds: 72000
      template:
        metadata: {labels: {app: backup}}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          # The containers run in this order, and a failure ends the run. So a failed run deletes no backup.
          initContainers:
            - name: backup
              image: &verdict registry.example/verdict:0.12.0
              args: [backup, --cluster, cluster.json, --to, /backups/$(POD)]
              env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
              securityContext: &restricted
                {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - &files {name: files, mountPath: /etc/verdict, readOnly: true}
                - &backups {name: backups, mountPath: /backups}
            # Without a leader the backup may lack outcomes. It is kept, but must not displace the good ones.
            - name: status
              image: *verdict
              args: [status, --cluster, cluster.json]
              securityContext: *restricted
              volumeMounts: [*files]
          containers:
            - name: prune
              image: registry.example/busybox:1.37
              command:
                - sh
                - -ec
                - |
                  find /backups -maxdepth 1 -name 'backup-*' -mtime +6 -exec rm -r {} +
                  cd /backups
                  echo "Complete backups, the newest last:"
                  ls -ltr backup-*/BACKUP | sed 's|/BACKUP$||'
              securityContext: *restricted
              volumeMounts: [*backups]
          volumes:
            - {name: files, secret: {secretName: backup, defaultMode: 0440}}
            - {name: backups, persistentVolumeClaim: {claimName: backups}}
