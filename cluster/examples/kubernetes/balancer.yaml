# HAProxy in front of the nodes. docs/operate/kubernetes.md creates the Secret from the example haproxy.cfg.
apiVersion: v1
kind: Service
metadata: {name: balancer, namespace: verdict}
spec:
  type: LoadBalancer
  # Keeps the clients' addresses, by which HAProxy admits them, unless the cloud's balancer is itself a proxy.
  externalTrafficPolicy: Local
  selector: {app: balancer}
  ports: [{name: https, port: 443}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: balancer, namespace: verdict}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: balancer}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: balancer, namespace: verdict}
spec:
  replicas: 3
  selector: {matchLabels: {app: balancer}}
  template:
    metadata: {labels: {app: balancer}}
    spec:
      automountServiceAccountToken: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: balancer}}
          matchLabelKeys: [pod-template-hash]
      # The pause before the stop, and the longest wait of a request.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "443"}]
      containers:
        - name: haproxy
          image: registry.example/haproxy:2.8
          command: [haproxy, -db, -f, /etc/haproxy/haproxy.cfg]
          env: [{name: NODES_ARE_PODS, value: "yes"}, {name: SUPPORT_LISTENER, value: ":8444"}]
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: files, mountPath: /etc/haproxy, readOnly: true}]
          # HAProxy listens before it has resolved and checked the nodes.
          readinessProbe: {tcpSocket: {port: 443}, initialDelaySeconds: 5, periodSeconds: 2}
          # Serves on until the Service has dropped this pod.
          lifecycle: {preStop: {sleep: {seconds: 10}}}
      volumes: [{name: files, secret: {secretName: balancer, defaultMode: 0440}}]
