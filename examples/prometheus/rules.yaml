# Recording rules and alerts for Prometheus. docs/prometheus.md explains them, and rules_test.yaml has their tests.
#
# The agents notify people themselves, within seconds. These alerts are a second channel, which also detects agents that are down.
# alertmanager.yaml has the routes with which both channels together page once.
#
# Agents stop when their nodes are fenced, so a series that disappears is no evidence of a repair. Several rules therefore read their
# own last result. They look back for a day, which carries them over a restart of Prometheus. The order of the rules matters.
groups:
  - name: quorumwatch
    interval: 15s
    rules:
      # To retire a cluster, add a copy of this rule with its name, and remove its scrape targets. Delete the copy after two days.
      # - {record: "cluster:quorumwatch_retired:info", expr: vector(1), labels: {cluster: NAME}}

      - record: cluster:quorumwatch_margin:min
        expr: min by (cluster) (quorumwatch_margin_ratio{window="10m"})
      - record: peer_link:quorumwatch_worst_gap_token:ratio
        expr: quorumwatch_path_worst_gap_seconds{window="1m"} / on (cluster, instance) group_left () quorumwatch_token_timeout_seconds
      - record: peer_link_direction:quorumwatch_loss:ratio_rate5m
        expr: rate(quorumwatch_path_probes_lost_total[5m]) / on (cluster, instance, peer, link) group_left () rate(quorumwatch_path_probes_sent_total[5m])
      - record: cluster:quorumwatch_outage:max
        expr: max by (cluster) (quorumwatch_outage or quorumwatch_standing{state="not-safe"})

      # The agents whose reports are current.
      - record: instance:quorumwatch_reporting:info
        expr: group by (cluster, instance) (time() - quorumwatch_report_timestamp_seconds < 60)
      # Their number. A cluster stays listed when its targets disappear, as with service discovery or remote_write.
      - record: cluster:quorumwatch_reporting:count
        expr: |
          (
            count by (cluster) (instance:quorumwatch_reporting:info)
              or 0 * group by (cluster) (up{job="quorumwatch"})
              or 0 * group by (cluster) (last_over_time(cluster:quorumwatch_reporting:count[1d]))
          ) unless on (cluster) cluster:quorumwatch_retired:info
      # The agents that see a danger.
      - record: instance:quorumwatch_danger:info
        expr: |
          group by (cluster, instance) (quorumwatch_standing{state="not-safe"} == 1)
            or group by (cluster, instance) (quorumwatch_outage unless on (cluster, instance) quorumwatch_outage_recovered == 1)
      # The clusters that are known to be healthy: a current report shows a working cluster, and no agent sees a danger.
      # The agents of `quorumwatch mesh` have no cluster status, so their measurements count instead.
      - record: cluster:quorumwatch_well:info
        expr: |
          group by (cluster) (
            instance:quorumwatch_reporting:info and on (cluster, instance) (
              quorumwatch_standing{state=~"safe|recovering|at-risk"} == 1
                or quorumwatch_path_up unless on (cluster, instance) quorumwatch_standing
            )
          ) unless on (cluster) instance:quorumwatch_danger:info
      # The clusters that are not known to be healthy. Their alerts do not end.
      - record: cluster:quorumwatch_in_doubt:info
        expr: group by (cluster) (cluster:quorumwatch_reporting:count) unless cluster:quorumwatch_well:info

      # The end of `quorumwatch silence` in Unix time, or 0. A silence outlasts the agents that have reported it.
      - record: cluster:quorumwatch_silence_end:seconds
        expr: |
          max by (cluster) (
            (quorumwatch_silence_seconds > bool 0) * (time() + quorumwatch_silence_seconds)
              and on (cluster, instance) instance:quorumwatch_reporting:info
          )
            or max by (cluster) (last_over_time(cluster:quorumwatch_silence_end:seconds[1d])) and cluster:quorumwatch_reporting:count
      # 1 from the first step of an orderly shutdown until the cluster is healthy again and HA runs.
      - record: cluster:quorumwatch_shut_down:bool
        expr: |
          min by (cluster) (quorumwatch_shutting_down and on (cluster, instance) instance:quorumwatch_reporting:info) == 1
            or max by (cluster) (quorumwatch_shutting_down) == 0 and cluster:quorumwatch_well:info
            or max by (cluster) (last_over_time(cluster:quorumwatch_shut_down:bool[1d])) and cluster:quorumwatch_reporting:count
      # The clusters for which no alert begins, unless an agent alerts about an outage.
      - record: cluster:quorumwatch_muted:info
        expr: group by (cluster) (cluster:quorumwatch_silence_end:seconds > time() or cluster:quorumwatch_shut_down:bool == 1 or cluster:quorumwatch_retired:info)

      # 1 from a danger until the cluster is known to be healthy. While QuorumwatchClusterDown fires, that alert stands for the outage.
      - record: cluster:quorumwatch_not_safe:bool
        expr: |
          (
            group by (cluster) (instance:quorumwatch_danger:info unless on (cluster, instance) quorumwatch_outage_muted == 1)
              unless on (cluster) (cluster:quorumwatch_down:bool == 1 or cluster:quorumwatch_retired:info)
          )
            or max by (cluster) (last_over_time(cluster:quorumwatch_not_safe:bool[1d])) and cluster:quorumwatch_in_doubt:info
            or 0 * group by (cluster) (cluster:quorumwatch_reporting:count or cluster:quorumwatch_retired:info)
      # The clusters of which no agent has reported for a minute. The offset lets Prometheus scrape them after its own start.
      - record: cluster:quorumwatch_vanished:info
        expr: |
          group by (cluster) (max_over_time(cluster:quorumwatch_reporting:count[1m]) == 0)
            and cluster:quorumwatch_reporting:count offset 1m == 0
      # 1 from then until the cluster is known to be healthy. Agents that vanish in the first ten minutes of an outage are part of that
      # outage, and page no second time. Later they do, because one failed node can keep an outage open for days.
      - record: cluster:quorumwatch_down:bool
        expr: |
          (
            cluster:quorumwatch_vanished:info unless cluster:quorumwatch_muted:info unless (
              cluster:quorumwatch_not_safe:bool == 1
                unless (cluster:quorumwatch_not_safe:bool offset 15m == 1 and max_over_time(cluster:quorumwatch_reporting:count[5m]) > 0)
            )
          )
            or max by (cluster) (last_over_time(cluster:quorumwatch_down:bool[1d])) and cluster:quorumwatch_in_doubt:info
            or 0 * group by (cluster) (cluster:quorumwatch_reporting:count or cluster:quorumwatch_retired:info)

      # This is the only critical alert of an outage. Its cause is no label, because a new label would make a new alert.
      - alert: QuorumwatchNotSafe
        expr: cluster:quorumwatch_not_safe:bool == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.cluster }}: nodes have lost quorum or were fenced, or are about to be
            {{- with printf "topk(1, count by (cause) (quorumwatch_outage{cluster=%q}))" $labels.cluster | query }}, cause: {{ . | first | label "cause" }}{{ end }}.
            Do not run pvecm expected
          runbook_url: >-
            https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#
            {{- with printf "topk(1, count by (cause) (quorumwatch_outage{cluster=%q}))" $labels.cluster | query }}{{ . | first | label "cause" }}{{ else }}quorum{{ end }}
      - alert: QuorumwatchClusterDown
        expr: cluster:quorumwatch_down:bool == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: all agents have stopped answering, and none has reported a working cluster since. The cluster may be down"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#cluster-down"

      # Most of the following alerts have three parts: the condition; what keeps the alert from beginning; and, after "or", the alert
      # itself for as long as the cluster is in doubt. A silence or an outage does not end an alert that is already firing.
      - alert: QuorumwatchIncident
        expr: |
          group by (cluster, incident, cause) (
            quorumwatch_incidents{severity="critical"} unless on (cluster, instance, incident) quorumwatch_incident_muted
              unless on (cluster) (cluster:quorumwatch_muted:info or max_over_time(cluster:quorumwatch_outage:max[2m]) == 1)
            or quorumwatch_incidents{severity="critical"} and on (cluster, incident) ALERTS{alertname="QuorumwatchIncident",severity="critical",alertstate="firing"}
            or ALERTS{alertname="QuorumwatchIncident",severity="critical",alertstate="firing"} and on (cluster) cluster:quorumwatch_in_doubt:info
          )
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: incident {{ $labels.incident }} is critical, cause: {{ $labels.cause }}"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#{{ $labels.cause }}"
      - alert: QuorumwatchIncident
        expr: |
          max by (cluster, incident, cause) (
            quorumwatch_incidents{severity="warning"} unless on (cluster, instance, incident) quorumwatch_incident_muted
              unless on (cluster) (cluster:quorumwatch_muted:info)
            or quorumwatch_incidents{severity="warning"} and on (cluster, incident) ALERTS{alertname="QuorumwatchIncident",severity="warning",alertstate="firing"}
            or ALERTS{alertname="QuorumwatchIncident",severity="warning",alertstate="firing"} and on (cluster) cluster:quorumwatch_in_doubt:info
          ) unless on (cluster, incident) quorumwatch_incidents{severity="critical"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: incident {{ $labels.incident }} has lasted for 10 minutes, cause: {{ $labels.cause }}"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#{{ $labels.cause }}"
      - alert: QuorumwatchQuorumLost
        expr: |
          min by (cluster, instance) (quorumwatch_quorate) == 0
            unless on (cluster, instance) (quorumwatch_outage_muted == 1 unless on (cluster, instance) ALERTS{alertname="QuorumwatchQuorumLost",alertstate="firing"})
            or group by (cluster, instance) (ALERTS{alertname="QuorumwatchQuorumLost",alertstate="firing"}) unless on (cluster, instance) quorumwatch_quorate
              and on (cluster) cluster:quorumwatch_in_doubt:info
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
            unless on (cluster) ((cluster:quorumwatch_muted:info or cluster:quorumwatch_outage:max == 1) unless on (cluster) ALERTS{alertname="QuorumwatchAtRisk",alertstate="firing"})
            or group by (cluster) (ALERTS{alertname="QuorumwatchAtRisk",alertstate="firing"}) and on (cluster) cluster:quorumwatch_in_doubt:info
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the cluster is at risk: one more failure would have a greater impact than usual, or a token timeout is expected soon"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/standing.md"
      - alert: QuorumwatchNoReserve
        expr: |
          cluster:quorumwatch_margin:min < 0.5 and on (cluster) min by (cluster) (quorumwatch_votes{type="spare"}) == 0
            unless on (cluster) ((cluster:quorumwatch_muted:info or max_over_time(cluster:quorumwatch_outage:max[10m]) == 1) unless on (cluster) ALERTS{alertname="QuorumwatchNoReserve",alertstate="firing"})
            or group by (cluster) (ALERTS{alertname="QuorumwatchNoReserve",alertstate="firing"}) and on (cluster) cluster:quorumwatch_in_doubt:info
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: the cluster has no spare vote, and the token was delayed by more than half of the token timeout"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin"
      - alert: QuorumwatchLowMargin
        expr: |
          cluster:quorumwatch_margin:min < 0.5
            unless on (cluster) (cluster:quorumwatch_muted:info unless on (cluster) ALERTS{alertname="QuorumwatchLowMargin",alertstate="firing"})
        for: 30m
        keep_firing_for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: only {{ $value | humanizePercentage }} of the token timeout remained after the longest wait for the token in the last 10 minutes"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin"
      - alert: QuorumwatchNoSpareVote
        expr: |
          min by (cluster) (quorumwatch_votes{type="spare"}) == 0
            unless on (cluster) (cluster:quorumwatch_muted:info unless on (cluster) ALERTS{alertname="QuorumwatchNoSpareVote",alertstate="firing"})
            or group by (cluster) (ALERTS{alertname="QuorumwatchNoSpareVote",alertstate="firing"}) and on (cluster) cluster:quorumwatch_in_doubt:info
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the cluster will lose quorum if one more vote is lost"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum"
      - alert: QuorumwatchDeviceLost
        expr: |
          min by (cluster) (quorumwatch_device_reachable) == 0 and on (cluster) quorumwatch_device_problem{problem!~"lossy|heuristics"}
            unless on (cluster) ((cluster:quorumwatch_muted:info or cluster:quorumwatch_outage:max == 1
              or quorumwatch_incident_muted{incident=~"device.*"}) unless on (cluster) ALERTS{alertname="QuorumwatchDeviceLost",alertstate="firing"})
            or group by (cluster) (ALERTS{alertname="QuorumwatchDeviceLost",alertstate="firing"}) and on (cluster) cluster:quorumwatch_in_doubt:info
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }}: a node cannot get the vote of the QDevice"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/device.md#faults"
      - alert: QuorumwatchAgentDown
        expr: |
          (up{job="quorumwatch"} == 0 or on (cluster, instance) time() - quorumwatch_report_timestamp_seconds > 60)
            unless on (cluster) (cluster:quorumwatch_muted:info unless on (cluster) ALERTS{alertname="QuorumwatchAgentDown",alertstate="firing"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the agent at {{ $labels.instance }} does not answer"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent"
      - alert: QuorumwatchNotifications
        expr: min_over_time(quorumwatch_notifications_pending[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: receiver {{ $labels.receiver }} does not accept notifications"
          runbook_url: "https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent"
