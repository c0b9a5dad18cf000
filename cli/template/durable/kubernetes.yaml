# A cluster of three nodes for Kubernetes 1.27 or later, with the data on their own disks.
#
# Replace the image and the sizes. Then create the secrets once, in bash, and apply the file.
# The private key of the CA, certs/ca-key.pem, stays out of the cluster.
#
#   $ treewarden certs certs --cluster __dnsname__ --nodes __dnsname__-0,__dnsname__-1,__dnsname__-2
#   $ kubectl create secret generic __dnsname__-certs --from-file=certs/{ca.pem,gossip.key,__dnsname__-{0,1,2}{,-key}.pem}
#   $ kubectl apply -f kubernetes.yaml

# The nodes find each other through this service. A node is not ready until it has found a majority
# of the voters, so the service must also publish pods that are not ready.
apiVersion: v1
kind: Service
metadata:
  name: __dnsname__-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: __dnsname__}
  ports:
    - {name: links, port: 7946, protocol: TCP}
    - {name: gossip, port: 7946, protocol: UDP}
---
# Clients send their requests to this service, which routes them to ready pods only.
apiVersion: v1
kind: Service
metadata:
  name: __dnsname__
spec:
  selector: {app: __dnsname__}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: __dnsname__
spec:
  serviceName: __dnsname__-nodes
  replicas: 3
  # With the default policy, Kubernetes would wait for the first pod to be ready before it creates
  # the second, and a single pod is never ready. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # An update replaces the next pod when the previous one has been ready for this long.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  # All data is stored on these volumes. Without them, a replaced pod starts with an empty disk.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
  selector:
    matchLabels: {app: __dnsname__}
  template:
    metadata:
      labels: {app: __dnsname__}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9464"
    spec:
      # Longer than the shutdown timeouts of all children of the program together.
      terminationGracePeriodSeconds: 120
      # The program does not call the Kubernetes API. Leases from Kubernetes would need the token.
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        # This group can write to the data volume and read the secrets.
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Two pods on one machine would fail together and take the majority with them. Remove this rule
      # only for a test cluster that has fewer than three machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: __dnsname__}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: __dnsname__}
      volumes:
        - name: certs
          # The default mode would let every user read the keys.
          secret: {secretName: __dnsname__-certs, defaultMode: 288} # 0440 in octal
      containers:
        - name: __dnsname__
          image: registry.example/__dnsname__:1
          command: [sh, -c, 'printenv NODE_CONFIG > $TREEWARDEN__NODE_FILE && exec my-service']
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: http, containerPort: 8080}
            - {name: links, containerPort: 7946, protocol: TCP}
            - {name: gossip, containerPort: 7946, protocol: UDP}
            - {name: ops, containerPort: 9464}
          volumeMounts:
            - {name: data, mountPath: /var/lib/__dnsname__}
            - {name: certs, mountPath: /etc/__dnsname__/certs, readOnly: true}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            # The node file. With IPv6, write "[$(POD_IP)]:7946" in it, and [::] instead of 0.0.0.0
            # in all three addresses below.
            - name: NODE_CONFIG
              value: |
                cluster = "__dnsname__"
                node = "$(POD_NAME)"
                listen = "0.0.0.0:7946"
                advertise = "$(POD_IP):7946"
                seeds = ["__dnsname__-nodes:7946"]
                key_file = "/etc/__dnsname__/certs/gossip.key"
                certs = "/etc/__dnsname__/certs"

                [consensus]
                voters = ["__dnsname__-0", "__dnsname__-1", "__dnsname__-2"]
            - {name: TREEWARDEN__NODE_FILE, value: /var/lib/__dnsname__/node.toml}
            - {name: TREEWARDEN__DATA_DIR, value: /var/lib/__dnsname__}
            - {name: TREEWARDEN__LISTEN, value: "0.0.0.0:8080"}
            # The dashboard is reachable with `kubectl port-forward __dnsname__-0 9465`.
            # `kubectl exec __dnsname__-0 -- cat /dev/shm/treewarden-65532/9465.token` prints its token.
            - {name: TREEWARDEN__OPERATE, value: "0.0.0.0:9464"}
          # The other two probes wait for this one, for at most ten minutes: a node replays its
          # logs when it starts. It does not depend on other pods.
          startupProbe:
            httpGet: {path: /startupz, port: ops}
            periodSeconds: 2
            failureThreshold: 300
          # An unready pod gets no requests and halts a rolling update.
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          # Kubernetes restarts the container only if its runtime has run no task for a minute.
          livenessProbe:
            httpGet: {path: /livez, port: ops}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
---
# Draining machines evicts one pod at a time, and no ready pod while another one is unready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: __dnsname__
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: __dnsname__}
