# Identical replicas for Kubernetes 1.27 or later, with all data and coordination in PostgreSQL.
#
# Replace the image and the sizes. Then create the secret once, and apply the file.
#
#   $ kubectl create secret generic __dnsname__-database --from-literal=url=postgres://USER:PASSWORD@HOST/DATABASE
#   $ kubectl apply -f kubernetes-postgres.yaml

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
kind: Deployment
metadata:
  name: __dnsname__
spec:
  # Any number works. Each replica opens up to six connections. If an autoscaler sets the number,
  # delete this line, or each `kubectl apply` resets it. If this file has already been applied, first
  # delete the line with `kubectl apply edit-last-applied deployment/__dnsname__`.
  replicas: 3
  # A new pod is ready before an old one hands over its entities.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  minReadySeconds: 5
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
        seccompProfile: {type: RuntimeDefault}
      # Any constraint replaces the scheduler's defaults, so the machines need one too.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: __dnsname__}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: __dnsname__}
      containers:
        - name: __dnsname__
          image: registry.example/__dnsname__:1
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: http, containerPort: 8080}
            - {name: links, containerPort: 7946, protocol: TCP}
            - {name: gossip, containerPort: 7946, protocol: UDP}
            - {name: ops, containerPort: 9464}
          env:
            - name: TREEWARDEN__DATABASE_URL
              valueFrom:
                secretKeyRef: {name: __dnsname__-database, key: url}
            - {name: TREEWARDEN__CLUSTER, value: postgres}
            - name: TREEWARDEN__CLUSTER_ADVERTISE
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            # With IPv6 or both families, write [::] instead of 0.0.0.0 in the next three addresses.
            # A network policy must allow TCP and UDP to this port.
            - {name: TREEWARDEN__CLUSTER_LISTEN, value: "0.0.0.0:7946"}
            - {name: TREEWARDEN__LISTEN, value: "0.0.0.0:8080"}
            # The dashboard is reachable with `kubectl port-forward deployment/__dnsname__ 9465`.
            # `kubectl exec deployment/__dnsname__ -- cat /dev/shm/treewarden-65532/9465.token` prints its token.
            - {name: TREEWARDEN__OPERATE, value: "0.0.0.0:9464"}
          # The other two probes wait for this one.
          startupProbe:
            httpGet: {path: /startupz, port: ops}
            periodSeconds: 2
            failureThreshold: 300
          # An unready pod gets no requests and halts a rolling update.
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 5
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
