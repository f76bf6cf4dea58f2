# promtool test rules examples/prometheus/rules_test.yaml
rule_files: [rules.yaml]
evaluation_interval: 15s
tests:
  - name: a line loses packets for a while, then it breaks; two agents see it
    interval: 15s
    input_series:
      - {series: 'quorumwatch_incidents{cluster="c",instance="a",incident="4,5",cause="loss",severity="warning"}', values: "1x60 _x60"}
      - {series: 'quorumwatch_incidents{cluster="c",instance="b",incident="4,5",cause="loss",severity="warning"}', values: "1x60 _x60"}
      - {series: 'quorumwatch_incidents{cluster="c",instance="a",incident="4,5",cause="cut",severity="critical"}', values: "_x60 1x20"}
      - {series: 'quorumwatch_incidents{cluster="c",instance="b",incident="4,5",cause="cut",severity="critical"}', values: "_x60 1x20"}
    alert_rule_test:
      - {eval_time: 9m, alertname: QuorumwatchIncident}
      - eval_time: 11m
        alertname: QuorumwatchIncident
        exp_alerts:
          - exp_labels: {cluster: c, incident: "4,5", cause: loss, severity: warning}
            exp_annotations:
              summary: "c: incident 4,5 has lasted for 10 minutes, cause: loss"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#loss
      - eval_time: 15m15s
        alertname: QuorumwatchIncident
        exp_alerts:
          - exp_labels: {cluster: c, incident: "4,5", cause: cut, severity: critical}
            exp_annotations:
              summary: "c: incident 4,5 is critical, cause: cut"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#cut
      - {eval_time: 26m, alertname: QuorumwatchIncident}

  - name: the margin shrinks, then the last spare vote goes, then the quorum
    interval: 15s
    input_series:
      - {series: 'quorumwatch_margin_ratio{cluster="c",instance="a",window="10m"}', values: "0.9x20 0.4x400"}
      - {series: 'quorumwatch_margin_ratio{cluster="c",instance="b",window="10m"}', values: "0.9x420"}
      - {series: 'quorumwatch_votes{cluster="c",instance="a",type="spare"}', values: "1x200 0x220"}
      - {series: 'quorumwatch_quorate{cluster="c",instance="a"}', values: "1x300 0x120"}
      - {series: 'quorumwatch_quorate{cluster="c",instance="b"}', values: "1x420"}
    alert_rule_test:
      - {eval_time: 30m, alertname: QuorumwatchLowMargin}
      - eval_time: 40m
        alertname: QuorumwatchLowMargin
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "c: only 40% of the token timeout remained after the longest wait for the token in the last 10 minutes"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin
      - {eval_time: 49m, alertname: QuorumwatchNoReserve}
      - eval_time: 51m
        alertname: QuorumwatchNoReserve
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: "c: the cluster has no spare vote, and the token was delayed by more than half of the token timeout"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#margin
      - eval_time: 66m
        alertname: QuorumwatchNoSpareVote
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "c: the cluster will lose quorum if one more vote is lost"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum
      - {eval_time: 74m, alertname: QuorumwatchQuorumLost}
      - eval_time: 76m
        alertname: QuorumwatchQuorumLost
        exp_alerts:
          - exp_labels: {cluster: c, instance: a, severity: warning}
            exp_annotations:
              summary: "c: a has no quorum"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum

  - name: one agent is off, one hangs, and a receiver takes nothing
    interval: 15s
    input_series:
      - {series: 'up{job="quorumwatch",cluster="c",instance="a"}', values: "0x60"}
      - {series: 'up{job="quorumwatch",cluster="c",instance="b"}', values: "1x60"}
      - {series: 'quorumwatch_report_timestamp_seconds{job="quorumwatch",cluster="c",instance="b"}', values: "0x60"}
      - {series: 'quorumwatch_notifications_pending{cluster="c",instance="b",receiver="ntfy"}', values: "0x4 1x56"}
    alert_rule_test:
      - eval_time: 10m
        alertname: QuorumwatchAgentDown
        exp_alerts:
          - exp_labels: {job: quorumwatch, cluster: c, instance: a, severity: warning}
            exp_annotations:
              summary: "c: the agent at a does not answer"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent
          - exp_labels: {job: quorumwatch, cluster: c, instance: b, severity: warning}
            exp_annotations:
              summary: "c: the agent at b does not answer"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent
      - eval_time: 8m
        alertname: QuorumwatchNotifications
        exp_alerts:
          - exp_labels: {cluster: c, instance: b, receiver: ntfy, severity: warning}
            exp_annotations:
              summary: "c: receiver ntfy does not accept notifications"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#agent

  - name: a node loses the QDevice; in another cluster a node only has Corosync stopped
    interval: 15s
    input_series:
      - {series: 'quorumwatch_device_reachable{cluster="c",instance="a",node="a"}', values: "0x20"}
      - {series: 'quorumwatch_device_problem{cluster="c",instance="a",node="a",problem="unreachable"}', values: "1x20"}
      - {series: 'quorumwatch_device_reachable{cluster="d",instance="b",node="b"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorumwatchDeviceLost, exp_alerts: []}
      - eval_time: 3m
        alertname: QuorumwatchDeviceLost
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: "c: a node cannot get the vote of the QDevice"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/device.md#faults

  - name: safe, at risk, not safe on one side, recovering
    interval: 15s
    input_series:
      - {series: 'quorumwatch_standing{cluster="c",instance="a",state="at-risk"}', values: "0x7 1x15 0x16"}
      - {series: 'quorumwatch_standing{cluster="c",instance="a",state="not-safe"}', values: "0x40"}
      - {series: 'quorumwatch_standing{cluster="c",instance="b",state="at-risk"}', values: "0x7 1x7 0x24"}
      - {series: 'quorumwatch_standing{cluster="c",instance="b",state="not-safe"}', values: "0x15 1x7 0x16"}
      - {series: 'quorumwatch_standing{cluster="c",instance="a",state="recovering"}', values: "0x23 1x16"}
      - {series: 'quorumwatch_report_timestamp_seconds{cluster="c",instance="a"}', values: "0+15x40"}
      - {series: 'quorumwatch_margin_ratio{cluster="c",instance="b",window="10m"}', values: "0.9x15 0x24"}
      - {series: 'quorumwatch_votes{cluster="c",instance="b",type="spare"}', values: "1x15 0x7 1x16"}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: QuorumwatchAtRisk}
      - {eval_time: 3m, alertname: QuorumwatchNotSafe}
      - eval_time: 3m
        alertname: QuorumwatchAtRisk
        exp_alerts: &at-risk
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "c: the cluster is at risk: one more failure would have a greater impact than usual, or a token timeout is expected soon"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/standing.md
      - {eval_time: 4m, alertname: QuorumwatchAtRisk, exp_alerts: *at-risk} # A worse state does not resolve it.
      - {eval_time: 4m, alertname: QuorumwatchNoReserve}
      - eval_time: 4m
        alertname: QuorumwatchNotSafe
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: "c: nodes have lost quorum or were fenced, or are about to be. Do not run pvecm expected"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#quorum
      - {eval_time: 7m, alertname: QuorumwatchAtRisk}
      - {eval_time: 7m, alertname: QuorumwatchNotSafe}

  - name: a watchdog counts down; two agents see it, and one still reports it after the reset
    interval: 15s
    input_series:
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="a",node="b",bound="earliest"}', values: "_ 48 33 18 3 0x4"}
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="a",node="b",bound="latest"}', values: "_ 58 43 28 13 0x4"}
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="b",node="b",bound="earliest"}', values: "_ 52.4 37 22 stale"}
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="b",node="b",bound="latest"}', values: "_ 54 39 24 stale"}
    alert_rule_test:
      - {eval_time: 0s, alertname: QuorumwatchNodeResets}
      - eval_time: 15s
        alertname: QuorumwatchNodeResets
        exp_alerts:
          - exp_labels: {cluster: c, node: b, severity: warning}
            exp_annotations:
              summary: "c: the watchdog of b may fence it in 48 s. Do not run pvecm expected"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#cut
      - {eval_time: 90s, alertname: QuorumwatchNodeResets}

  - name: a lossy line is cut, and all that follows is one critical alert with the cause of the outage
    interval: 15s
    input_series:
      - {series: 'quorumwatch_outage{cluster="c",instance="a",cause="cut"}', values: "_x4 1x16 stale"}
      - {series: 'quorumwatch_outage{cluster="c",instance="b",cause="cut"}', values: "_x4 1x16 stale"}
      - {series: 'quorumwatch_standing{cluster="c",instance="a",state="not-safe"}', values: "0x3 1x12 0x20"}
      - {series: 'quorumwatch_standing{cluster="c",instance="a",state="safe"}', values: "1x3 0x12 1x20"}
      - {series: 'quorumwatch_report_timestamp_seconds{cluster="c",instance="a"}', values: "0+15x40"}
      - {series: 'quorumwatch_incidents{cluster="c",instance="a",incident="4,5@0",cause="loss",severity="critical"}', values: "_x4 1x18 stale"}
      - {series: 'quorumwatch_incidents{cluster="c",instance="b",incident="4,5@1",cause="cut",severity="critical"}', values: "_x4 1x18 stale"}
      - {series: 'quorumwatch_quorate{cluster="c",instance="b"}', values: "1x3 0x12 1x20"}
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="b",node="b",bound="earliest"}', values: "_x4 48 33 18 stale"}
      - {series: 'quorumwatch_fence_reset_seconds{cluster="c",instance="b",node="b",bound="latest"}', values: "_x4 58 43 28 stale"}
      - {series: 'quorumwatch_margin_ratio{cluster="c",instance="a",window="10m"}', values: "0.9x3 0x40"}
      - {series: 'quorumwatch_votes{cluster="c",instance="a",type="spare"}', values: "1x3 0x40"}
      - {series: 'quorumwatch_device_reachable{cluster="c",instance="b",node="b"}', values: "1x3 0x12 1x20"}
      - {series: 'quorumwatch_device_problem{cluster="c",instance="b",node="b",problem="unreachable"}', values: "_x4 1x12 stale"}
    promql_expr_test:
      - {eval_time: 90s, expr: 'count(ALERTS{severity="critical"})', exp_samples: [{labels: "{}", value: 1}]}
      - {eval_time: 225s, expr: 'count(ALERTS{severity="critical"})', exp_samples: [{labels: "{}", value: 1}]}
      - {eval_time: 285s, expr: 'count(ALERTS{severity="critical"})', exp_samples: [{labels: "{}", value: 1}]}
      - {eval_time: 330s, expr: 'count(ALERTS{severity="critical"})', exp_samples: []}
    alert_rule_test:
      - eval_time: 90s
        alertname: QuorumwatchNotSafe
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: "c: nodes have lost quorum or were fenced, or are about to be, cause: cut. Do not run pvecm expected"
              runbook_url: https://github.com/quorumwatch/quorumwatch/blob/main/docs/runbooks.md#cut
