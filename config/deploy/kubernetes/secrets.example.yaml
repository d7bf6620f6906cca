# Templates of the required Secrets. docs/deploy.md has the commands that create them.
# S3 credentials. If the pods have an IAM role, omit this Secret and remove it from
# coordinator.yaml, edge.yaml, render.yaml and backup.yaml.
apiVersion: v1
kind: Secret
metadata:
  name: framelane-bucket
stringData:
  AWS_ACCESS_KEY_ID: …
  AWS_SECRET_ACCESS_KEY: …
---
apiVersion: v1
kind: Secret
metadata:
  name: framelane-cluster
stringData:
  FRAMELANE__CLUSTER__SECRET: …
---
apiVersion: v1
kind: Secret
metadata:
  name: framelane-coordinator-certificate
stringData: { ca.pem: …, node.pem: …, node.key: … }
---
apiVersion: v1
kind: Secret
metadata:
  name: framelane-edge-certificate
stringData: { ca.pem: …, node.pem: …, node.key: … }
---
apiVersion: v1
kind: Secret
metadata:
  name: framelane-render-certificate
stringData: { ca.pem: …, node.pem: …, node.key: … }
