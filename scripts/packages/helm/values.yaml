# The number of members. To scale down, remove the members first: see docs/kubernetes.md.
replicas: 3
# The names of partitions, such as [one, two], which need config.cluster.partitioned-by. Each has
# `replicas` members. The first keeps the pods and volumes of an installation without partitions.
partitions: []

# The image from `./scripts/package oci`, pushed to a registry of your own.
image:
  repository: kapacitor
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []

# kapacitor.conf, as YAML. Your values are merged into these. The chart sets the host name, the
# directories, the HTTP port and the automatic join.
config:
  default-retention-policy: autogen
  alert:
    # The number of members that own each topic. All members own the topics whose alerts are routed.
    redundancy: 3
  cluster:
    share-by-default: true
  influxdb:
    - enabled: false
  logging:
    level: INFO

# The files of the load directory by path, such as rules/node.yml. Changes need no restart.
definitions: {}
# Your own ConfigMaps by folder, such as {rules: team-rules}. Each replaces that folder above.
existingConfigMaps: {}

# A Secret with the key join-secret. By default Kubernetes generates one.
existingJoinSecret: ""
# A Secret of the type kubernetes.io/tls. It turns on HTTPS, and can be renewed without a restart.
tlsSecret: ""
# Secrets to mount at /etc/kapacitor/secrets/NAME, for keys such as password-file.
secrets: []
# Secrets to mount at /etc/alertmanager/secrets/NAME, for keys of alertmanager.yml such as api_url_file.
# Anyone who can define a handler can read them.
receiverSecrets: []
env: []

persistence:
  size: 10Gi
  # Empty selects the default class.
  storageClass: ""

service:
  type: ClusterIP
  annotations: {}

ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []
  path: /
  tls: []

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  # More keys of the endpoint, such as interval, authorization and tlsConfig.
  endpoint: {}

serviceAccount:
  create: false
  name: ""
  annotations: {}

# OpenShift assigns the IDs itself: set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 9092
  runAsGroup: 9092
  fsGroup: 9092
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

resources:
  requests:
    cpu: 250m
    memory: 512Mi

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# By default, members prefer different nodes.
affinity: {}
topologySpreadConstraints: []
