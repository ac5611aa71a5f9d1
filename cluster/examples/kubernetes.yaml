# Three nodes for Kubernetes 1.31 or later. docs/operate/containers.md creates the namespace and the Secrets.
# No pod has run from this file.
apiVersion: v1
kind: Service
metadata: {name: verdict, namespace: verdict}
spec:
  clusterIP: None
  # No node is ready until it has reached its peers, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: {app: verdict}
  ports: [{name: https, port: 8443}, {name: peer, port: 9443}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: verdict, namespace: verdict}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: verdict}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: verdict, namespace: verdict}
spec:
  serviceName: verdict
  replicas: 3
  # The pod verdict-N is node N.
  ordinals: {start: 1}
  # A new cluster needs all three nodes to form.
  podManagementPolicy: Parallel
  # A rolling update ignores the disruption budget, and can stop a second node. Evict the pods instead.
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: verdict}}
  template:
    metadata: {labels: {app: verdict}}
    spec:
      automountServiceAccountToken: false
      # Above timers.drain_ms plus timers.shutdown_ms.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        # Lets the image's user read the Secrets and write to the volume.
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: verdict}}}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: verdict}}}
      containers:
        - name: verdict
          image: registry.example/verdict:0.9.0
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          ports: [{name: https, containerPort: 8443}, {name: peer, containerPort: 9443}]
          resources: {requests: {cpu: 250m, memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            # Each container sees only its own node's keys. Each file has its own mount, because the kubelet would
            # empty a mounted directory as soon as any of the Secrets changes.
            - {name: files, mountPath: /etc/verdict/verdict.json5, subPathExpr: $(POD)/verdict.json5, readOnly: true}
            - {name: files, mountPath: /etc/verdict/secrets.json5, subPathExpr: $(POD)/secrets.json5, readOnly: true}
            - {name: files, mountPath: /etc/verdict/cluster.json, subPathExpr: $(POD)/cluster.json, readOnly: true}
            - {name: files, mountPath: /etc/verdict/ca.pem, subPathExpr: $(POD)/ca.pem, readOnly: true}
            - {name: files, mountPath: /etc/verdict/node.pem, subPathExpr: $(POD)/node.pem, readOnly: true}
            - {name: files, mountPath: /etc/verdict/node.key, subPathExpr: $(POD)/node.key, readOnly: true}
            - {name: data, mountPath: /var/lib/verdict}
          # Allows a day: recovery takes time in proportion to the data, and a restart only starts it over.
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 5
            failureThreshold: 17280
          # Allows five minutes, because /livez also fails at the connection limit.
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 30
          # Evictions wait until the other nodes have caught up. No traffic follows this probe, so it can be strict.
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 1
            successThreshold: 5
      volumes:
        - name: files
          projected:
            # A node refuses secrets with the default mode, 0644.
            defaultMode: 0440
            sources:
              - secret:
                  name: verdict-1
                  items:
                    - {key: verdict.json5, path: verdict-1/verdict.json5}
                    - {key: secrets.json5, path: verdict-1/secrets.json5}
                    - {key: cluster.json, path: verdict-1/cluster.json}
                    - {key: ca.pem, path: verdict-1/ca.pem}
                    - {key: node.pem, path: verdict-1/node.pem}
                    - {key: node.key, path: verdict-1/node.key}
              - secret:
                  name: verdict-2
                  items:
                    - {key: verdict.json5, path: verdict-2/verdict.json5}
                    - {key: secrets.json5, path: verdict-2/secrets.json5}
                    - {key: cluster.json, path: verdict-2/cluster.json}
                    - {key: ca.pem, path: verdict-2/ca.pem}
                    - {key: node.pem, path: verdict-2/node.pem}
                    - {key: node.key, path: verdict-2/node.key}
              - secret:
                  name: verdict-3
                  items:
                    - {key: verdict.json5, path: verdict-3/verdict.json5}
                    - {key: secrets.json5, path: verdict-3/secrets.json5}
                    - {key: cluster.json, path: verdict-3/cluster.json}
                    - {key: ca.pem, path: verdict-3/ca.pem}
                    - {key: node.pem, path: verdict-3/node.pem}
                    - {key: node.key, path: verdict-3/node.key}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
