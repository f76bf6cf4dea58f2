# quorumwatch configuration: /etc/quorumwatch/quorumwatch.yaml
#
# On a node with Corosync this file is optional. Each key is shown with its default; remove its # to change it. Flags
# (--probe-interval) override environment variables (QUORUMWATCH_PROBE_INTERVAL), and these override this file.
# 'quorumwatch config check' finds mistakes, 'quorumwatch config show' prints all values and where they come from. A running agent
# reads the file again on SIGHUP; docs/agent.md lists the keys that apply without a restart.
# The Debian package has the pages that this file cites in /usr/share/doc/quorumwatch/docs.

# This node's Corosync. The defaults suit a Proxmox VE node.
corosync:
  # Path of corosync.conf.
  #config: /etc/corosync/corosync.conf

  # Path of Corosync's key; empty: the one that corosync.conf names, usually /etc/corosync/authkey.
  #authkey: ""

  # Name or nodeid of this node; empty: the node whose ring address belongs to this host.
  #node: ""

  # Directory of corosync-cmapctl, corosync-quorumtool and corosync-cfgtool; empty: PATH.
  #tools_dir: ""

  # Log file of Corosync; empty: the one that corosync.conf names, else the journal.
  #log_file: ""

# Proxmox VE: HA, watchdogs, guests. They are read from the node's files; other machines need the API (docs/proxmox.md).
proxmox:
  # Read /etc/pve: auto (if there is Proxmox VE on this machine) or never.
  # Needs root or the group www-data. Nothing is written, and a hanging /etc/pve delays nothing else.
  # Values: auto or never.
  #files: auto

  # API servers: pve1, pve1:8006 or https://pve1:8006; if one fails, the next one is used; empty: none.
  # Needs token_file. 'quorumwatch proxmox token' prints the commands that create a read-only token.
  #endpoints: []

  # File with user@realm!name=secret on one line, readable only by the agent.
  #token_file: ""

  # CA certificates (PEM) of the servers; empty: the system's and /etc/pve/pve-root-ca.pem.
  #ca_file: ""

  # SHA-256 fingerprints of the servers' certificates, as Proxmox VE shows them; they replace the CA.
  #fingerprints: []

  # Time between two polls of the API.
  # Values: 2s to 10m.
  #interval: 10s

# Probes, sent on the paths that Corosync uses. Use the same values on every node.
probe:
  # UDP port at both ends.
  # Proxmox VE's default firewall needs a rule for it: see docs/agent.md. On a link where corosync.conf gives
  # this port to Corosync, all agents move to another one: see docs/agent.md.
  # Values: 1 to 65535.
  #port: 5412

  # Time between token-sized probes on each path.
  # Values: 10ms to 1s.
  #interval: 50ms

  # UDP payload of full-size probes in bytes; 1472 fills an MTU of 1500, 0 sends none.
  # They are not fragmented, so they detect paths that only carry small packets.
  # Values: 512 to 65507, or 0: none.
  #full_size: 1472

  # Time between full-size probes on each path.
  # They also carry this node's state to the others, so a longer interval would delay it.
  # Values: 200ms to 1s.
  #full_size_interval: 500ms

  # Key that authenticates probes: corosync-key, key-file or none.
  # corosync-key derives it from Corosync's own key, so there is nothing to distribute. With none, anyone who reaches the port can
  # forge measurements, and every report has the finding unauthenticated.
  #auth: corosync-key

  # Key file (16 bytes or more, the same on all nodes) for auth: key-file.
  #key_file: ""

  # Addresses or networks whose probes are answered, in addition to the nodes of corosync.conf.
  #allow: []

# Nodes that share a site and can fail together: names or nodeids.
# By default, sites come from the locations in Proxmox VE, or are detected from round-trip times (docs/findings.md#sites).
# storages names the shared storages whose servers are at a site, and qdevice marks the site of the QDevice's server.
# Such a site needs no nodes (docs/standing.md#storages-and-their-servers).
#sites:
#  - name: north
#    nodes: [n1, n2]
#  - name: south
#    nodes: [s1, s2]
#  - name: basement
#    storages: [nas]
#    qdevice: true

# Nodes that are often off on purpose: names or nodeids. Their missing votes cause no alert.
#usually_off: []

# Points of 'quorumwatch check' that you accept, each with a reason and its last day (docs/guide/network.md#accept-a-point).
# 'quorumwatch check --all' prints the point and its level. It returns if its level rises. Alerts are not affected.
#accepted:
#  - point: links
#    level: 5
#    until: 2030-06-30
#    reason: the second switch is ordered

# Steady packet loss at which one of several links counts as failing, even if Corosync tolerates it.
# Below it, status and preflight count the link as a backup link. Loss that causes one token timeout a week always raises an alert.
# Values: 1 to 8.
#failing_loss_percent: 1

# Increase of a link's mean latency or jitter over its usual value that raises a warning.
# The value must also be twice the usual one for a minute. Latency that causes token timeouts always raises an alert.
# Values: 1ms to 10s.
#unusual_delay: 20ms

# Hosts to monitor in addition to the cluster, or without one: names or addresses (docs/mesh.md).
# They run 'quorumwatch mesh' or 'quorumwatch reflect', and share probe.key_file; without one probes are not authenticated, and they run 'reflect --open'.
#targets: []

# Report (text and JSON), metrics and health over HTTP; read-only.
web:
  # Addresses to listen on; [] for no server.
  # Only this host by default, because a report contains every node, address and weak point of the cluster. Other addresses
  # require TLS and a login: that of Proxmox VE on its nodes, else config_file.
  #listen: ["127.0.0.1:8412"]

  # TLS and users: a web configuration file of Prometheus' exporter-toolkit.
  #config_file: ""

  # URL of the web page, for links in notifications, such as https://{host}.example.org:8412/.
  # {host} is the name of this host. Without a URL, notifications link to the first address in listen that is not loopback.
  #url: ""

# Logs go to standard error.
log:
  # Lowest level that is logged: trace, debug, info, warn or error.
  #level: info

  # Format of log lines; auto is console on a terminal, json elsewhere.
  # Values: auto, console or json.
  #format: auto

# Directory for data that survives a restart; traces of incidents are in its folder traces.
#state_dir: /var/lib/quorumwatch

# The recording of all paths, which 'quorumwatch replay' runs through a model of Corosync.
trace:
  # How long the recording is kept in memory.
  # An hour of five healthy nodes takes about ten kilobytes. At 4 MiB the oldest part is dropped.
  # Values: 10m to 24h.
  #keep: 1h

  # Maximum number of incident trace files; the oldest are removed.
  # Values: 1 to 10000, or 0: none.
  #files: 100

  # Maximum size of these files together, in MiB.
  # Values: 1 to 100000.
  #size: 200

# Notifications about incidents (docs/alerts.md).
alerts:
  # Time after which the notification about an open incident is repeated; 0 for never.
  # Values: 1m to 168h, or 0: never.
  #repeat_interval: 4h

  # Time without packets on all links after which a critical alert reports a network partition, if shorter than the token timeout; 0 for the token timeout.
  # With 1s, a partition is reported about 2 s earlier, but every gap of that length also raises the alert.
  # Values: 250ms to 10s, or 0: the token timeout.
  #cut_after: 0

  # Your own labels for every notification, such as the customer (docs/alerts.md#labels-for-customers).
  # The label cluster replaces the name of the cluster. An alert that is open keeps its identity if the labels change.
  #labels:
  #  customer: acme

  # URL of your own runbook, for the link in notifications; empty: the runbooks of quorumwatch.
  # {section} is replaced by the name of the section in docs/runbooks.md, such as cut.
  #runbook_url: ""

  # Use Proxmox VE's own notifications: auto (if there is Proxmox VE on this machine) or never.
  # Its matchers get the type quorumwatch and the severities error (critical), warning and info.
  # Values: auto or never.
  #proxmox: auto

  # Details in those notifications: brief omits addresses and names of guests, full does not.
  # Values: brief or full.
  #proxmox_details: brief

  # URL of an external dead man's switch, which warns you if this node's agent stops calling it; empty: none.
  # Each node needs its own switch: {node} is replaced by its name, {slug} by that name as healthchecks.io needs it.
  #heartbeat: ""

  # Time between two calls of the dead man's switch.
  # Values: 10s to 1h.
  #heartbeat_interval: 1m

  # Notification receivers; docs/alerts.md has an example of each type.
  # Types: alertmanager, discord, gotify, ntfy, pagerduty, slack, smtp, teams, telegram, webhook.
  # url, token, password and the value of a header can be in a file (file:/path) or in a variable (env:NAME).
  # All types have name (default: the type), min_severity (info, warning or critical), send_resolved and details: brief omits
  # addresses and names of guests, full does not. send_updates: false omits the all-clear and the other updates.
  #receivers:
  #  - type: ntfy
  #    url: https://ntfy.sh/a-name-that-nobody-guesses
  #    token: file:/etc/quorumwatch/ntfy.token
  #  - type: telegram
  #    token: file:/etc/quorumwatch/telegram.token
  #    channel: "-1001234567890"
  #  - type: alertmanager
  #    urls: ["http://am1.example.org:9093", "http://am2.example.org:9093"]
  #  - type: smtp
  #    server: mail.example.org:587
  #    user: quorumwatch@example.org
  #    password: file:/etc/quorumwatch/mail.password
  #    from: quorumwatch@example.org
  #    to: [admin@example.org]
  #  - type: webhook # docs/webhook.md describes its JSON object; template_file replaces it
  #    name: on-call
  #    url: https://alerts.example.org/quorumwatch
  #    headers:
  #      - name: Authorization
  #        value: file:/etc/quorumwatch/on-call.token
  #    min_severity: warning
  #    send_resolved: true
  #    send_updates: true
  #    details: brief
  #    timeout: 10s

# Reports that the agent creates automatically (docs/report.md).
reports:
  # Create a report: never, incidents (when one ends), loss (when a path lost more than 10 % for a minute) or both.
  # Reports are at least an hour apart. They include pings and traceroutes to the peers.
  # Values: never, incidents, loss or both.
  #make: never

  # URL of the hub that gets these reports; empty: the last 20 are in the folder reports of state_dir.
  #hub: ""

  # File with the API key of the hub.
  #key_file: ""

# How commands reach an agent behind TLS and a login (docs/remote.md). An agent uses these keys only to reach the clusters below.
agent:
  # CA certificates (PEM) of the agents; empty: the system's.
  #ca_file: ""

  # SHA-256 fingerprints of the agents' certificates, as Proxmox VE shows them; they replace the CA.
  #fingerprints: []

  # Proxmox VE API token with Sys.Audit: user@realm!name=secret, or its source: file:/path or env:NAME.
  #token: ""

  # User of an agent with web.config_file.
  #user: ""

  # Password of that user, or its source: file:/path or env:NAME.
  #password: ""

# Clusters that 'quorumwatch status' shows, and that an agent shows at /clusters; --agent accepts their names (docs/clusters.md).
# List an agent at each site. A cluster may have the keys of the section agent, which replace those above.
#clusters:
#  - name: atlas
#    agents: [n1.example.org, s1.example.org]
#    ca_file: /etc/quorumwatch/atlas-ca.pem
#    token: file:/etc/quorumwatch/atlas.token
