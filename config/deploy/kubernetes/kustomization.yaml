apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: framelane
resources:
  - namespace.yaml
  - coordinator.yaml
  - edge.yaml
  - render.yaml
  - redis.yaml
  - backup.yaml
  - network.yaml
# Changing settings.env triggers a rolling restart.
configMapGenerator:
  - name: framelane
    envs: [settings.env]
images:
  - name: framelane
    newName: registry.example.com/framelane
    newTag: "0.2.0"
