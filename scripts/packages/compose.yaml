# Three members on one host. docs/kubernetes.md explains how to use this file.

x-environment: &environment
  KAPACITOR_CLUSTER_JOIN_0: kapacitor-1
  KAPACITOR_CLUSTER_JOIN_1: kapacitor-2
  KAPACITOR_CLUSTER_JOIN_2: kapacitor-3
  KAPACITOR_CLUSTER_JOIN_SECRET: ${JOIN_SECRET:?write JOIN_SECRET=... with a random secret to .env}
  # Once there are routes, all alerts go through them.
  KAPACITOR_ALERT_ROUTE_TOPICS_0: "*"
  KAPACITOR_ALERT_TASK_REDUNDANCY: "3"
  KAPACITOR_ALERT_SUBJECT_STYLE: summary
  KAPACITOR_LOAD_ENABLED: "true"
  KAPACITOR_LOAD_DIR: /etc/kapacitor/load

x-member: &member
  image: ${KAPACITOR_IMAGE:-kapacitor:latest}
  restart: unless-stopped
  stop_grace_period: 45s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  kapacitor-1:
    <<: *member
    hostname: kapacitor-1
    environment: { <<: *environment, KAPACITOR_HOSTNAME: kapacitor-1 }
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data-1:/var/lib/kapacitor", "./alerts:/etc/kapacitor/load:ro"]
  kapacitor-2:
    <<: *member
    hostname: kapacitor-2
    environment: { <<: *environment, KAPACITOR_HOSTNAME: kapacitor-2 }
    ports: ["127.0.0.1:9192:9092"]
    volumes: ["data-2:/var/lib/kapacitor", "./alerts:/etc/kapacitor/load:ro"]
  kapacitor-3:
    <<: *member
    hostname: kapacitor-3
    environment: { <<: *environment, KAPACITOR_HOSTNAME: kapacitor-3 }
    ports: ["127.0.0.1:9292:9092"]
    volumes: ["data-3:/var/lib/kapacitor", "./alerts:/etc/kapacitor/load:ro"]

volumes:
  data-1:
  data-2:
  data-3:
