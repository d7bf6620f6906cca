# A daily backup of the cluster state. The volume holds the newest 14.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: framelane-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: framelane-backup
spec:
  schedule: "30 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A backup that hangs would block all later ones.
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: { app: framelane, role: backup }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: framelane
              image: framelane
              args: [cluster, backup, /backups, --keep, "14"]
              envFrom:
                - configMapRef: { name: framelane }
                - secretRef: { name: framelane-cluster }
                - secretRef: { name: framelane-bucket }
              env:
                # It fetches the state as an edge does, so it needs no coordinator's certificate.
                - { name: FRAMELANE__ROLES, value: '["edge"]' }
              resources:
                # Add 2Gi for each million retained renders.
                requests: { cpu: 500m, memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: data, mountPath: /var/lib/framelane }
                - { name: tmp, mountPath: /tmp }
                - { name: certificates, mountPath: /etc/framelane/certificates, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: framelane-backups }
            - name: data
              emptyDir: {}
            - name: tmp
              emptyDir: {}
            - name: certificates
              secret: { secretName: framelane-edge-certificate, defaultMode: 0440 }
