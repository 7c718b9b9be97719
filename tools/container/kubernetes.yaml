# Three nodes on Kubernetes 1.28 or later. docs/containers.md explains what to change before you apply this file.
apiVersion: v1
kind: Service
metadata:
  name: escd
spec:
  clusterIP: None
  # The nodes must resolve each other's names before they can become ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: escd}
  ports:
    - {name: kafka, port: 9092}
    - {name: peer, port: 9192}
    - {name: http, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: escd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: escd}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: escd
spec:
  serviceName: escd
  replicas: 3
  # The number of a pod is its node id, which cannot be 0.
  ordinals: {start: 1}
  # A new cluster becomes ready only when all its nodes are running.
  podManagementPolicy: Parallel
  # A restarted node gets time to catch up before a rolling update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels: {app.kubernetes.io/name: escd}
  template:
    metadata:
      labels: {app.kubernetes.io/name: escd}
    spec:
      terminationGracePeriodSeconds: 300
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: escd}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        # For io_uring, use {type: Localhost, localhostProfile: escd.json}.
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: escd
          image: escd
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: ESCD_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: ESCD_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: escd, key: cluster-secret}}
            - name: ESCD_CLUSTER_ID
              value: events
            - name: ESCD_CLUSTER_NODES
              value: "1=escd-1.escd.$(NAMESPACE).svc:9192/escd-1.escd.$(NAMESPACE).svc:9092,\
                      2=escd-2.escd.$(NAMESPACE).svc:9192/escd-2.escd.$(NAMESPACE).svc:9092,\
                      3=escd-3.escd.$(NAMESPACE).svc:9192/escd-3.escd.$(NAMESPACE).svc:9092"
            - name: ESCD_KAFKA_ADVERTISE
              value: escd-$(ESCD_NODE_ID).escd.$(NAMESPACE).svc:9092
            - name: ESCD_PEER_LISTEN
              value: 0.0.0.0:9192
            - name: ESCD_PROFILE
              value: throughput
            - name: ESCD_TUNING_CORES
              value: "1"
            # Use "prefer" if the kubelet's static CPU manager gives the pod its own CPUs.
            - name: ESCD_TUNING_PIN
              value: "off"
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: peer, containerPort: 9192}
            - {name: http, containerPort: 9644}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: "2", memory: 2Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/escd}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
