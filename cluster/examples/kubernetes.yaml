# Three nodes for Kubernetes 1.31 or later. docs/operate/kubernetes.md creates the namespace and the Secrets.
apiVersion: v1
kind: List

# What all nodes have in common. kubectl reads only `items`, which refer to these parts.
shared:
  set: &set
    # No `replicas`: the default is 1, and `kubectl apply` must not start a node that was stopped for a restore.
    serviceName: verdict
    # A rolling update ignores the disruption budget, and would stop all nodes at once. Evict the pods instead.
    updateStrategy: {type: OnDelete}
    volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 20Gi}}
  pod: &pod
    automountServiceAccountToken: false
    # Two nodes of one zone must not share a worker.
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: verdict}}}
    # Above timers.drain_ms plus timers.shutdown_ms.
    terminationGracePeriodSeconds: 30
    securityContext:
      runAsNonRoot: true
      # Lets the image's user read the Secret and write to the volume.
      fsGroup: 65532
      fsGroupChangePolicy: OnRootMismatch
      seccompProfile: {type: RuntimeDefault}
    containers:
      - name: verdict
        image: registry.example/verdict:0.12.0
        env: [{name: VERDICT_CLUSTER_FILE, value: /etc/verdict/cluster.json}]
        ports: [{name: https, containerPort: 8443}, {name: peer, containerPort: 9443}]
        # What the default settings need; see "Memory" in docs/operate/deploy.md.
        resources: {requests: {cpu: 250m, memory: 2Gi}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        volumeMounts:
          # No subPath, because such a mount never gets a changed Secret.
          - {name: files, mountPath: /etc/verdict, readOnly: true}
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

# Each node is bound to the zone that its configuration names as its region. Its Secret needs the mode 0440, because a
# node refuses secrets that every user can read.
items:
  - apiVersion: v1
    kind: Service
    metadata: {name: verdict, namespace: verdict}
    spec:
      clusterIP: None
      # No node is ready until it has reached its peers, so their names must resolve before that.
      publishNotReadyAddresses: true
      selector: {app: verdict}
      ports: [{name: https, port: 8443}, {name: peer, port: 9443}]

  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: verdict, namespace: verdict}
    spec:
      # One fewer than the nodes. maxUnavailable would not count a node whose pod is missing.
      minAvailable: 2
      selector: {matchLabels: {app: verdict}}

  # Node 1
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: verdict-1, namespace: verdict, labels: {app: verdict}}
    spec:
      <<: *set
      selector: {matchLabels: {app: verdict, node: "1"}}
      template:
        metadata: {labels: {app: verdict, node: "1"}}
        spec:
          <<: *pod
          nodeSelector: {topology.kubernetes.io/zone: zone-a}
          volumes: [{name: files, secret: {secretName: verdict-1, defaultMode: 0440}}]

  # Node 2
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: verdict-2, namespace: verdict, labels: {app: verdict}}
    spec:
      <<: *set
      selector: {matchLabels: {app: verdict, node: "2"}}
      template:
        metadata: {labels: {app: verdict, node: "2"}}
        spec:
          <<: *pod
          nodeSelector: {topology.kubernetes.io/zone: zone-b}
          volumes: [{name: files, secret: {secretName: verdict-2, defaultMode: 0440}}]

  # Node 3
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: verdict-3, namespace: verdict, labels: {app: verdict}}
    spec:
      <<: *set
      selector: {matchLabels: {app: verdict, node: "3"}}
      template:
        metadata: {labels: {app: verdict, node: "3"}}
        spec:
          <<: *pod
          nodeSelector: {topology.kubernetes.io/zone: zone-c}
          volumes: [{name: files, secret: {secretName: verdict-3, defaultMode: 0440}}]
