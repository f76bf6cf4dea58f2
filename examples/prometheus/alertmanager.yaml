# Routes for the alerts of rules.yaml and of the agents' own Alertmanager receiver. Merge them into your alertmanager.yml.
# Both channels must use the same labels "cluster" and, if you use it, "customer". The agents send those of alerts.labels,
# and by default the cluster_name of corosync.conf.
route:
  receiver: chat
  routes:
    # A fault of the QDevice, of HA or of a disk can stay open for days. It has its own group, so that it cannot hide an outage.
    - matchers: ['alertname=~"Quorumwatch.*"', severity="critical", 'incident=~"(.*/)?(device|host/|ha/(manager|lrm|fence|recovery|error)).*"']
      receiver: pager
      group_by: [customer, cluster]
      group_wait: 0s
    - matchers: [alertname="QuorumwatchDeviceLost"]
      receiver: pager
      group_by: [customer, cluster]
      group_wait: 0s
    # All other critical alerts of a cluster are one group, which is resolved only when the last of them has ended.
    - matchers: ['alertname=~"Quorumwatch.*"', severity="critical"]
      receiver: pager
      group_by: [customer, cluster]
      group_wait: 0s
      group_interval: 15s
    - matchers: ['alertname=~"Quorumwatch.*"']
      receiver: chat
      group_by: [customer, cluster, incident]

# The agents are faster, and their alerts say more. The rules page only if the agents have not.
inhibit_rules:
  - source_matchers: [alertname="Quorumwatch", severity="critical", test="", 'incident!~".*/(device|host/|ha/(manager|lrm|fence|recovery|error)).*"']
    target_matchers: ['alertname=~"Quorumwatch(NotSafe|Incident|NoReserve)"', severity="critical", 'incident!~"(device|host/|ha/(manager|lrm|fence|recovery|error)).*"']
    equal: [customer, cluster]
  - source_matchers: [alertname="Quorumwatch", severity="critical", 'incident=~".*/(device|host/|ha/(manager|lrm|fence|recovery|error)).*"']
    target_matchers: ['alertname="QuorumwatchIncident"', severity="critical", 'incident=~"(device|host/|ha/(manager|lrm|fence|recovery|error)).*"']
    equal: [customer, cluster]
  - source_matchers: ['alertname=~"Quorumwatch(Incident)?"', severity="critical", 'incident=~"(.*/)?device.*"']
    target_matchers: [alertname="QuorumwatchDeviceLost"]
    equal: [customer, cluster]

receivers:
  - name: pager # add your pagerduty_configs, webhook_configs or others
  - name: chat
