# Ingress rules. Egress is unrestricted, because pods download sources and send webhooks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: framelane
spec:
  # Default deny.
  podSelector: {}
  policyTypes: [Ingress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: framelane-coordinator
spec:
  podSelector:
    matchLabels: { app: framelane, role: coordinator }
  ingress:
    - ports: [{ port: cluster }]
      from:
        - podSelector:
            matchExpressions:
              - { key: role, operator: In, values: [coordinator, edge, render, backup] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: framelane-edge
spec:
  podSelector:
    matchLabels: { app: framelane, role: edge }
  ingress:
    # Open to all; API keys control access. Add `from` to allow only your ingress controller's namespace.
    - ports: [{ port: http }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: framelane-redis
spec:
  podSelector:
    matchLabels: { app: framelane, role: redis }
  ingress:
    - ports: [{ port: redis }]
      from:
        - podSelector:
            matchLabels: { role: edge }
---
# Metrics, and the coordinators' /admin. Render nodes have no /admin.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: framelane-admin
spec:
  podSelector:
    matchExpressions:
      - { key: role, operator: In, values: [coordinator, render] }
  ingress:
    - ports: [{ port: admin }]
      from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
