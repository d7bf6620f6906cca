# Requires KEDA and a Prometheus that scrapes all pods. See docs/operations/autoscaling.md.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: framelane-render
spec:
  scaleTargetRef: { name: framelane-render }
  # 0 needs cluster.scale_to_zero, which settings.env sets. 1 avoids cold starts.
  minReplicaCount: 0
  maxReplicaCount: 20
  pollingInterval: 15
  cooldownPeriod: 300
  # The trigger with the higher replica count wins.
  triggers:
    # The threshold is the number of slots of one node in render.yaml.
    - type: prometheus
      metadata:
        serverAddress: http://prometheus.monitoring:9090
        query: max(framelane_slots_wanted)
        threshold: "4"
        # A missing metric is an error, not an idle cluster.
        ignoreNullValues: "false"
    # Keeps one node for tasks and previews that start and finish between two scrapes.
    - type: prometheus
      metadata:
        serverAddress: http://prometheus.monitoring:9090
        query: >-
          sum(rate(framelane_task_attempts_total[3m]) or rate(framelane_preview_frames_total[3m])) > bool 0
        threshold: "1"
