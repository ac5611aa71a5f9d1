# Restores a backup to one node's volume. verdict-restore replaces NODE, BACKUP and NEW.
apiVersion: batch/v1
kind: Job
metadata: {name: restore-NODE, namespace: verdict, labels: {app: restore, cluster: "NEW"}}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: registry.example/verdict:0.12.0
          args: [restore, --from, /backups/BACKUP, --data, /var/lib/verdict/NEW, --node, "NODE", --cluster-name, "NEW"]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/verdict}
            - {name: backups, mountPath: /backups, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-verdict-NODE-0}}
        - {name: backups, persistentVolumeClaim: {claimName: backups}}
