# Four peers as an indexed Job. The image is that of the Dockerfile beside this file, in a registry that the cluster reaches.
#
#   grapevine keygen
#   kubectl create secret generic grapevine --from-file=swarm.key
#   kubectl apply -f scripts/deploy/kubernetes-job.yaml
#
# The peers trust each other because they share that key.
# `--rendezvous auto` means pod 0, so the Job, its Service and the pods' subdomain must have one name.
apiVersion: v1
kind: Service
metadata: { name: grapevine }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { job-name: grapevine }
---
# Holds the run: a pod that is replaced resumes from it, and `grapevine export` reads it afterwards.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: grapevine }
spec:
  accessModes: [ReadWriteMany]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: grapevine }
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # Evictions do not count towards the limit of retries, and a wrong command is not retried. Needs Kubernetes 1.26.
  podFailurePolicy:
    rules:
      - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: 'True' }] }
      - { action: FailJob, onExitCodes: { operator: In, values: [2] } }
  template:
    spec:
      subdomain: grapevine
      restartPolicy: Never
      securityContext: { fsGroup: 1000 }
      containers:
        - name: peer
          image: grapevine
          # After SIGTERM a peer writes a checkpoint and exits with 0, which would complete its index. With 143 the pod is replaced.
          command:
            - /bin/sh
            - -c
            - |
              trap 'kill -TERM $!; wait; exit 143' TERM
              node lib/cli/grapevine.cjs "$@" &
              wait $!
            - grapevine
          args:
            - start
            - --env=LunarLander-v3
            - --until=minutes=30
            - --rendezvous=auto
            - --swarm-key=/key/swarm.key
            - --data-dir=/data/run
            - --no-http
          resources: { limits: { cpu: '2', memory: 2Gi } }
          volumeMounts:
            - { name: key, mountPath: /key, readOnly: true }
            - { name: data, mountPath: /data }
      volumes:
        - { name: key, secret: { secretName: grapevine, defaultMode: 0400 } }
        - { name: data, persistentVolumeClaim: { claimName: grapevine } }
