# A pod in which you run flow-node restore or flow-node recover on a stopped server's volume.
# See "Restore or recover" in docs/operations/kubernetes.md.
apiVersion: v1
kind: Pod
metadata:
  name: flow-maintenance
spec:
  # Add the servers' tolerations, imagePullSecrets and serviceAccountName, if they have any.
  enableServiceLinks: false
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: shell
      image: registry.example.org/flow:latest # the servers' image
      command: [sleep, infinity]
      envFrom:
        - secretRef: {name: flow-restore, optional: true} # the AWS_* variables for a restore
      resources:
        requests: {cpu: "1", memory: 1Gi}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/flow}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-flow-server-0} # data-flow-0 without the chart
