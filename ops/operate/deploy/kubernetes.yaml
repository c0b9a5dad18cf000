# A durable Treewarden cluster of three nodes (consensus, volumes and sharding) for Kubernetes 1.27
# or later. It passes the `restricted` Pod Security Standard. The program that reads this
# configuration is examples/durable/src/main.rs; docs/operations/deployment.md explains both.
#
# Replace `shop`, the image and the sizes. Then create the secrets once, in bash, and apply the file.
# The private key of the CA, certs/ca-key.pem, stays out of the cluster.
#
#   $ treewarden certs certs --cluster shop --nodes shop-0,shop-1,shop-2
#   $ kubectl create secret generic shop-certs --from-file=certs/{ca.pem,gossip.key,shop-{0,1,2}{,-key}.pem}
#   $ kubectl apply -f kubernetes.yaml

# The nodes find each other through this service. A node is not ready until it has found a majority
# of the voters, so the service must also publish pods that are not ready.
apiVersion: v1
kind: Service
metadata:
  name: shop-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports:
    - {name: links, port: 7946, protocol: TCP}
    - {name: gossip, port: 7946, protocol: UDP}
---
# Clients send their requests to this service, which routes them to ready pods only.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop-nodes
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
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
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
                matchLabels: {app: shop}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: shop}
      volumes:
        - name: certs
          # The default mode would let every user read the keys.
          secret: {secretName: shop-certs, defaultMode: 288} # 0440 in octal
      containers:
        - name: shop
          image: registry.example/shop:1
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
            - {name: data, mountPath: /var/lib/shop}
            - {name: certs, mountPath: /etc/shop/certs, readOnly: true}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            # The argument of `NodeConfig::from_toml`; docs/node.toml lists all fields. Kubernetes
            # expands the two variables. With IPv6, write "[::]:7946" and "[$(POD_IP)]:7946".
            - name: NODE_CONFIG
              value: |
                cluster = "shop"
                node = "$(POD_NAME)"
                listen = "0.0.0.0:7946"
                advertise = "$(POD_IP):7946"
                seeds = ["shop-nodes:7946"]
                key_file = "/etc/shop/certs/gossip.key"
                certs = "/etc/shop/certs"

                [consensus]
                voters = ["shop-0", "shop-1", "shop-2"]
                dir = "/var/lib/shop/consensus"
            - {name: SHOP__VOLUMES, value: /var/lib/shop/volumes}
            # Each volume is a Raft group with three replicas. The number cannot be changed later,
            # so choose 16 if the cluster may grow beyond a few nodes.
            - {name: SHOP__VOLUME_COUNT, value: "3"}
            - {name: SHOP__LISTEN, value: "0.0.0.0:8080"}
            - {name: SHOP__PROBES, value: "0.0.0.0:9464"}
            # The dashboard is reachable with `kubectl port-forward shop-0 9465`.
            # `kubectl exec shop-0 -- cat /dev/shm/treewarden-65532/9465.token` prints its token.
            - {name: SHOP__DASHBOARD, value: "127.0.0.1:9465"}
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
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop}
