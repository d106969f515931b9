# Prometheus alerting rules for Kapacitor itself. Add this file to rule_files.
groups:
  - name: kapacitor
    rules:
      - alert: KapacitorDown
        expr: up{job="kapacitor"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Kapacitor on {{ $labels.instance }} is down. Unless it is part of a cluster, no alerts are being sent."
      - alert: KapacitorNotificationsLost
        expr: sum by (instance, topic, handler) (increase(kapacitor_notifications_total{result=~"expired|dropped"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Handler {{ $labels.handler }} on topic {{ $labels.topic }} has dropped notifications. Run kapacitor list topic-handlers for details."
      - alert: KapacitorHandlerBroken
        expr: kapacitor_handler_broken == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Handler {{ $labels.handler }} on topic {{ $labels.topic }} cannot send, because its service is disabled or not configured."
      - alert: KapacitorReceiverRefuses
        expr: sum by (instance, topic, handler) (increase(kapacitor_notifications_total{result="failed"}[10m])) > 0 unless sum by (instance, topic, handler) (increase(kapacitor_notifications_total{result="sent"}[10m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The receiver of handler {{ $labels.handler }} on topic {{ $labels.topic }} is rejecting all notifications."
      - alert: KapacitorReceiverSlow
        expr: kapacitor_notifications_waiting > 100
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} notifications are pending for handler {{ $labels.handler }} on topic {{ $labels.topic }}."
      - alert: KapacitorMemberGone
        expr: kapacitor_cluster_members{status=~"failed|suspect"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach some cluster members. Run kapacitorctl doctor for details."
      - alert: KapacitorNoData
        expr: sum by (instance) (rate(kapacitor_points_received_total[5m])) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not receiving any points."
      - alert: KapacitorOverloaded
        expr: kapacitor_overloaded_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot keep up with its writes, so alerts are late. Run kapacitorctl doctor to see the costliest rules."
      - alert: KapacitorCostlyTask
        expr: rate(kapacitor_task_busy_seconds_total[10m]) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Task {{ $labels.task }} takes more than a quarter of a core on {{ $labels.instance }}."
      - alert: KapacitorNoisyTask
        expr: sum by (task) (increase(kapacitor_alerts_triggered_total{level!="ok"}[1h])) > 100
        labels: {severity: info}
        annotations:
          summary: "Task {{ $labels.task }} raised {{ $value }} events in the last hour."
      - alert: KapacitorClockWrong
        expr: increase(kapacitor_clock_clamps_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports that the clock of another member is ahead."
      - alert: KapacitorScriptFails
        expr: sum by (instance, task) (increase(kapacitor_node_errors_total[10m])) > 100
        labels: {severity: warning}
        annotations:
          summary: "Task {{ $labels.task }} is failing on many points. Run kapacitor show {{ $labels.task }} to see the last error."
