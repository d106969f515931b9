# The number of members. To scale down, remove the members first: see docs/kubernetes.md.
replicas: 3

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
    global-once: true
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

# A Secret with the key join-secret. By default the chart generates one. Tools that only render the
# chart, such as Argo CD, would generate a new one each time, so they need this value.
existingJoinSecret: ""
# A Secret of the type kubernetes.io/tls. It turns on HTTPS, and can be renewed without a restart.
tlsSecret: ""
# Secrets to mount at /etc/kapacitor/secrets/NAME, for keys such as password-file.
secrets: []
env: []

persistence:
  size: 10Gi
  # Empty selects the default class.
  storageClass: ""

service:
  type: ClusterIP
  annotations: {}

resources:
  requests:
    cpu: 250m
    memory: 512Mi

clusterDomain: cluster.local
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# By default, members prefer different nodes.
affinity: {}
topologySpreadConstraints: []
