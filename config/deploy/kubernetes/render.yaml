# Render nodes. `replicas` is left to `kubectl scale` or render-scaling.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: framelane-render
spec:
  # An old pod stops first. A surge pod would wait for a free GPU, which only that stop provides.
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxSurge: 0, maxUnavailable: 25% }
  selector:
    matchLabels: { app: framelane, role: render }
  template:
    metadata:
      labels: { app: framelane, role: render }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8081" }
    spec:
      automountServiceAccountToken: false
      # For an NVIDIA GPU, add `nvidia.com/gpu: 1` to the limits. Except on GKE or with CDI, this runtime mounts the Vulkan ICD.
      # runtimeClassName: nvidia
      # The drain timeout below, plus 20 s to requeue unfinished tasks and exit.
      terminationGracePeriodSeconds: 110
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # A custom profile must also allow Landlock and seccomp: see "Worker sandbox" in
        # docs/operations/security.md.
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: framelane
          image: framelane
          envFrom:
            - configMapRef: { name: framelane }
            - secretRef: { name: framelane-bucket }
          env:
            - { name: FRAMELANE__ROLES, value: '["render"]' }
            - { name: FRAMELANE__ADMIN__LISTEN, value: "0.0.0.0:8081" }
            - { name: FRAMELANE__RENDER__DRAIN_TIMEOUT, value: 90s }
          ports:
            - { name: admin, containerPort: 8081 }
          startupProbe:
            httpGet: { path: /healthz, port: admin }
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /healthz, port: admin }
            timeoutSeconds: 5
          # Ready once the cluster has accepted it, so a rollout stops at a pod that cannot join.
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            timeoutSeconds: 5
          resources:
            # One slot per CPU of the limit. Slots, two probe workers and the preview worker share 90 % of the memory limit.
            # The requests fit what the kubelet leaves of 4 CPUs and 15 GiB, the smallest L4 and T4 machines.
            # For a GPU, see docs/operations/gpu.md.
            requests: { cpu: "3", memory: 11Gi, ephemeral-storage: 20Gi }
            limits: { cpu: "4", memory: 14Gi }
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
          secret: { secretName: framelane-render-certificate, defaultMode: 0440 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: framelane-render
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: framelane, role: render }
