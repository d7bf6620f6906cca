# Stateless API servers. Route an Ingress or load balancer to this Service.
apiVersion: v1
kind: Service
metadata:
  name: framelane
spec:
  selector: { app: framelane, role: edge }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: framelane-edge
spec:
  replicas: 2
  selector:
    matchLabels: { app: framelane, role: edge }
  template:
    metadata:
      labels: { app: framelane, role: edge }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: framelane, role: edge }
      containers:
        - name: framelane
          image: framelane
          envFrom:
            - configMapRef: { name: framelane }
            - secretRef: { name: framelane-cluster }
            - secretRef: { name: framelane-bucket }
          env:
            - { name: FRAMELANE__ROLES, value: '["edge"]' }
            - { name: FRAMELANE__REDIS__URL, value: "redis://framelane-redis:6379" }
            # No per-address limit: all clients share the proxy's address.
            - { name: FRAMELANE__EDGE__CONNECTIONS_PER_PEER, value: "0" }
          ports:
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /healthz, port: http }
            # 20 minutes, which covers a join with 3 million records.
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            timeoutSeconds: 5
          lifecycle:
            # Wait for the pod to be removed from the Service endpoints.
            preStop: { exec: { command: [sleep, "5"] } }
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
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        - name: certificates
          secret: { secretName: framelane-edge-certificate, defaultMode: 0440 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: framelane-edge
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: framelane, role: edge }
