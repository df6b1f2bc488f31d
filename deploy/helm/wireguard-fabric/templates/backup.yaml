{{- if .Values.backup.claimName }}
{{ include "fabric.syncedSecret" (list . .Release.Namespace "backup-credential") }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
  namespace: {{ .Release.Namespace }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ not (empty .Values.restore.file) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels: {app.kubernetes.io/name: fabric-backup}
        spec:
          {{- include "fabric.restrictedPod" . | nindent 10 }}
          restartPolicy: OnFailure
          containers:
            - name: backup
              {{- include "fabric.restrictedContainer" . | nindent 14 }}
              # Old backups are deleted only after a new one has been written. The log lists those that remain.
              command:
                - tini
                - --
                - sh
                - -ec
                - |
                  cd /backups
                  fabric backup "fabric-$(date -u +%Y%m%dT%H%M%SZ).backup" --context /run/credential/operator.json
                  set -- fabric-*Z.backup
                  while [ $# -gt {{ .Values.backup.keep }} ]; do rm "$1"; shift; done
                  printf '%s\n' '' 'Available backups:' "$@"
              resources:
                requests: {cpu: 50m, memory: 96Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: credential, mountPath: /run/credential, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: {{ .Values.backup.claimName }}
            - name: credential
              secret: {secretName: backup-credential}
{{- end }}
