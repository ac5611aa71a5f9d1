# Makes a new cluster from a stopped node's data. verdict-restore replaces NODE, OLD and NEW.
apiVersion: batch/v1
kind: Job
metadata: {name: recover-NODE, namespace: verdict, labels: {app: recover, cluster: "NEW"}}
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
        - name: recover
          image: registry.example/verdict:0.12.0
          args: [recover, --from, /var/lib/verdict/OLD, --data, /var/lib/verdict/NEW, --cluster-name, "NEW", --yes]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/verdict}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-verdict-NODE-0}}]
