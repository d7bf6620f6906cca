# Three coordinators, each with a stable DNS name and a persistent volume.
apiVersion: v1
kind: Service
metadata:
  name: framelane-coordinator
spec:
  clusterIP: None
  # Peers must resolve each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: framelane, role: coordinator }
  ports:
    - { name: cluster, port: 7900, targetPort: cluster }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: framelane-coordinator
spec:
  # Changing this also needs `framelane cluster add` or `remove`: see docs/cluster.md.
  replicas: 3
  serviceName: framelane-coordinator
  podManagementPolicy: Parallel
  # Paces a rollout. Peers reach a new pod only once its old address has expired: keep this above the DNS TTL (30 s).
  minReadySeconds: 45
  selector:
    matchLabels: { app: framelane, role: coordinator }
  template:
    metadata:
      labels: { app: framelane, role: coordinator }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8081" }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        # Prefer one coordinator per host.
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: framelane, role: coordinator }
      containers:
        - name: framelane
          image: framelane
          envFrom:
            - configMapRef: { name: framelane }
            - secretRef: { name: framelane-cluster }
            - secretRef: { name: framelane-bucket }
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: FRAMELANE__ROLES, value: '["coordinator"]' }
            - { name: FRAMELANE__CLUSTER__LISTEN, value: "0.0.0.0:7900" }
            - { name: FRAMELANE__CLUSTER__ADVERTISE, value: "$(POD).framelane-coordinator:7900" }
            - { name: FRAMELANE__ADMIN__LISTEN, value: "0.0.0.0:8081" }
          ports:
            - { name: cluster, containerPort: 7900 }
            - { name: admin, containerPort: 8081 }
          # A starting coordinator does not respond until there is a quorum.
          startupProbe:
            httpGet: { path: /healthz, port: admin }
            # 20 minutes, which covers a join with 3 million records.
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /healthz, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            timeoutSeconds: 5
          resources:
            # Add 2Gi for each million retained renders.
            requests: { cpu: 500m, memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/framelane }
            - { name: tmp, mountPath: /tmp }
            - { name: certificates, mountPath: /etc/framelane/certificates, readOnly: true }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: certificates
          secret: { secretName: framelane-coordinator-certificate, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: framelane-coordinator
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: framelane, role: coordinator }
