# Recording rules and alerts for Prometheus; rules_test.yaml has their tests. docs/prometheus.md explains them.
#
# The agents notify people themselves, within seconds. These alerts are a second channel, which also detects agents that are down. Group them by
# cluster and incident, and send the critical ones with a group_wait of 0s.
groups:
  - name: quorumwatch
    rules:
      - record: cluster:quorumwatch_margin:min
        expr: min by (cluster) (quorumwatch_margin_ratio{window="10m"})
      - record: peer_link:quorumwatch_worst_gap_token:ratio
        expr: quorumwatch_path_worst_gap_seconds{window="1m"} / on (cluster, instance) group_left () quorumwatch_token_timeout_seconds
      - record: peer_link_direction:quorumwatch_loss:ratio_rate5m
        expr: rate(quorumwatch_path_probes_lost_total[5m]) / on (cluster, instance, peer, link) group_left () rate(quorumwatch_path_probes_sent_total[5m])
      - record: cluster:quorumwatch_outage:max
        expr: max by (cluster) (quorumwatch_outage or quorumwatch_standing{state="not-safe"})

      # This is the only critical alert of an outage. Its cause is no label, because a new label would make a new alert.
      - alert: QuorumwatchNotSafe
        expr: cluster:quorumwatch_outage:max == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.cluster }}: nodes have lost quorum or were fenced, or are about to be
            {{- with printf "topk(1, count by (cause) (quorumwatch_outage{cluster=%q}))" $labels.cluster | query }}, cause: {{ . | first | label "cause" }}{{ end }}.
            Do not run pvecm expected
          runbook_url: >-
            https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#
            {{- with printf "topk(1, count by (cause) (quorumwatch_outage{cluster=%q}))" $labels.cluster | query }}{{ . | first | label "cause" }}{{ else }}quorum{{ end }}
      - alert: QuorumwatchIncident
        expr: |
          max by (cluster, incident, cause) (quorumwatch_incidents{severity="critical"})
            unless on (cluster) max_over_time(cluster:quorumwatch_outage:max[2m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: incident {{ $labels.incident }} is critical, cause: {{ $labels.cause }}"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#{{ $labels.cause }}"
      - alert: QuorumwatchIncident
        expr: |
          max by (cluster, incident, cause) (quorumwatch_incidents{severity="warning"})
            unless on (cluster, incident) quorumwatch_incidents{severity="critical"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: incident {{ $labels.incident }} has lasted for 10 minutes, cause: {{ $labels.cause }}"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#{{ $labels.cause }}"
      - alert: QuorumwatchQuorumLost
        expr: min by (cluster, instance) (quorumwatch_quorate) == 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.instance }} has no quorum"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum"
      - alert: QuorumwatchNodeResets
        expr: |
          min by (cluster, node) (quorumwatch_fence_reset_seconds{bound="earliest"})
            and on (cluster, node) max by (cluster, node) (quorumwatch_fence_reset_seconds{bound="latest"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the watchdog of {{ $labels.node }} may fence it in {{ $value | printf \"%.0f\" }} s. Do not run pvecm expected"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#cut"
      # The page shows At risk at once. The minute lets a daemon restart without an alert.
      - alert: QuorumwatchAtRisk
        expr: |
          max by (cluster) (quorumwatch_standing{state="at-risk"}) == 1
            unless cluster:quorumwatch_outage:max == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: at risk: the next failure would cost more than usual, or a token loss is expected soon"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/standing.md"
      - alert: QuorumwatchNoReserve
        expr: |
          cluster:quorumwatch_margin:min < 0.5 and on (cluster) min by (cluster) (quorumwatch_votes{type="spare"}) == 0
            unless on (cluster) max_over_time(cluster:quorumwatch_outage:max[10m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: no vote may be lost, and the worst token gap left {{ $value | humanizePercentage }} of the timeout"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin"
      - alert: QuorumwatchLowMargin
        expr: cluster:quorumwatch_margin:min < 0.5
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the worst token gap of the last 10 minutes left {{ $value | humanizePercentage }} of the timeout"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin"
      - alert: QuorumwatchNoSpareVote
        expr: min by (cluster) (quorumwatch_votes{type="spare"}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the loss of one more vote costs the quorum"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum"
      - alert: QuorumwatchDeviceLost
        expr: |
          min by (cluster) (quorumwatch_device_reachable) == 0 and on (cluster) quorumwatch_device_problem{problem!~"lossy|heuristics"}
            unless on (cluster) cluster:quorumwatch_outage:max == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: a node cannot get the vote of the QDevice"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/device.md#faults"
      - alert: QuorumwatchAgentDown
        expr: up{job="quorumwatch"} == 0 or on (cluster, instance) time() - quorumwatch_report_timestamp_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: no agent watches {{ $labels.instance }}"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent"
      - alert: QuorumwatchNotifications
        expr: min_over_time(quorumwatch_notifications_pending[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: receiver {{ $labels.receiver }} does not accept notifications"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent"
