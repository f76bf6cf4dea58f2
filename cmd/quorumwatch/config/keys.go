package config

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
)

// key is one key of the configuration.
type key struct {
	path     string // probe.interval
	kind     kind
	fallback string   // the default, as written in a file
	doc      []string // the meaning, for the example and (first line) the help of the flag
	sample   []string // for lists of objects: the YAML below the key in the example
	noFlag   bool     // the agent has no use for it; the commands that ask an agent add the flag
}

func (k key) flag() string { return strings.NewReplacer(".", "-", "_", "-").Replace(k.path) }

func (k key) variable() string { return prefix + strings.ToUpper(strings.ReplaceAll(k.path, ".", "_")) }

// section is a group of keys, with its heading in the example.
type section struct{ path, doc string }

// sections returns all sections in the order of the example.
func sections() []section {
	return []section{
		{"corosync", "This node's Corosync. The defaults suit a Proxmox VE node."},
		{"proxmox", "Proxmox VE: HA, watchdogs, guests. They are read from the node's files; other machines need the API (docs/proxmox.md)."},
		{"probe", "Probes, sent on the paths that Corosync uses. Use the same values on every node."},
		{"web", "Report (text and JSON), metrics and health over HTTP; read-only."},
		{"log", "Logs go to standard error."},
		{"trace", "The recording of all paths, which 'quorumwatch replay' runs through a model of Corosync."},
		{"alerts", "Notifications about incidents (docs/alerts.md)."},
		{"reports", "Reports that the agent creates automatically (docs/report.md)."},
		{"agent", "How commands reach an agent behind TLS and a login (docs/remote.md). An agent uses these keys only to reach the clusters below."},
	}
}

// keys returns all keys in the order of the example.
func keys() []key {
	return []key{
		{path: "corosync.config", kind: path(), fallback: "/etc/corosync/corosync.conf", doc: []string{
			"Path of corosync.conf"}},
		{path: "corosync.authkey", kind: secretFile(), doc: []string{
			"Path of Corosync's key; empty: the one that corosync.conf names, usually /etc/corosync/authkey"}},
		{path: "corosync.node", kind: word(), doc: []string{
			"Name or nodeid of this node; empty: the node whose ring address belongs to this host"}},
		{path: "corosync.tools_dir", kind: path(), doc: []string{
			"Directory of corosync-cmapctl, corosync-quorumtool and corosync-cfgtool; empty: PATH"}},
		{path: "corosync.log_file", kind: path(), doc: []string{
			"Log file of Corosync; empty: the one that corosync.conf names, else the journal"}},

		{path: "proxmox.files", kind: choice("auto", "never"), fallback: "auto", doc: []string{
			"Read /etc/pve: auto (if there is Proxmox VE on this machine) or never",
			"Needs root or the group www-data. Nothing is written, and a hanging /etc/pve delays nothing else."}},
		{path: "proxmox.endpoints", kind: servers(), doc: []string{
			"API servers: pve1, pve1:8006 or https://pve1:8006; if one fails, the next one is used; empty: none",
			"Needs token_file. 'quorumwatch proxmox token' prints the commands that create a read-only token."}},
		{path: "proxmox.token_file", kind: secretFile(), doc: []string{
			"File with user@realm!name=secret on one line, readable only by the agent"}},
		{path: "proxmox.ca_file", kind: path(), doc: []string{
			"CA certificates (PEM) of the servers; empty: the system's and /etc/pve/pve-root-ca.pem"}},
		{path: "proxmox.fingerprints", kind: fingerprints(), doc: []string{
			"SHA-256 fingerprints of the servers' certificates, as Proxmox VE shows them; they replace the CA"}},
		{path: "proxmox.interval", kind: timeSpan(2*time.Second, 10*time.Minute, ""), fallback: "10s", doc: []string{
			"Time between two polls of the API"}},

		{path: "probe.port", kind: integer(1, 65535, ""), fallback: strconv.Itoa(probe.DefaultPort), doc: []string{
			"UDP port at both ends",
			"Proxmox VE's default firewall needs a rule for it: see docs/agent.md. On a link where corosync.conf gives",
			"this port to Corosync, all agents move to another one: see docs/agent.md."}},
		{path: "probe.interval", kind: timeSpan(10*time.Millisecond, time.Second, ""), fallback: probe.DefaultInterval.String(), doc: []string{
			"Time between token-sized probes on each path"}},
		{path: "probe.full_size", kind: integer(512, 65507, "none"), fallback: strconv.Itoa(probe.DefaultFullSize), doc: []string{
			"UDP payload of full-size probes in bytes; 1472 fills an MTU of 1500, 0 sends none",
			"They are not fragmented, so they detect paths that only carry small packets."}},
		{path: "probe.full_size_interval", kind: timeSpan(200*time.Millisecond, time.Second, ""), fallback: probe.DefaultFullInterval.String(), doc: []string{
			"Time between full-size probes on each path",
			"They also carry this node's state to the others, so a longer interval would delay it."}},
		{path: "probe.auth", kind: choice(authWords...), fallback: "corosync-key", doc: []string{
			"Key that authenticates probes: corosync-key, key-file or none",
			"corosync-key derives it from Corosync's own key, so there is nothing to distribute. With none, anyone who reaches the port can",
			"forge measurements, and every report has the finding unauthenticated."}},
		{path: "probe.key_file", kind: secretFile(), doc: []string{
			"Key file (16 bytes or more, the same on all nodes) for auth: key-file"}},
		{path: "probe.allow", kind: prefixes(), doc: []string{
			"Addresses or networks whose probes are answered, in addition to the nodes of corosync.conf"}},

		{path: "sites", kind: objects[rawSite](), doc: []string{
			"Nodes that share a site and can fail together: names or nodeids.",
			"By default, sites come from the locations in Proxmox VE, or are detected from round-trip times (docs/findings.md#sites).",
			"storages names the shared storages whose servers are at a site, and qdevice marks the site of the QDevice's server.",
			"Such a site needs no nodes (docs/standing.md#storages-and-their-servers).",
		}, sample: []string{
			"- name: north",
			"  nodes: [n1, n2]",
			"- name: south",
			"  nodes: [s1, s2]",
			"- name: basement",
			"  storages: [nas]",
			"  qdevice: true",
		}},
		{path: "usually_off", kind: nodeNames(), doc: []string{
			"Nodes that are often off on purpose: names or nodeids. Their missing votes cause no alert"}},
		{path: "accepted", kind: objects[rawAcceptance](), doc: []string{
			"Points of 'quorumwatch check' that you accept, each with a reason and its last day (docs/guide/network.md#accept-a-point).",
			"'quorumwatch check --all' prints the point and its level. It returns if its level rises. Alerts are not affected.",
		}, sample: []string{
			"- point: links",
			"  level: 5",
			"  until: 2030-06-30",
			"  reason: the second switch is ordered",
		}},
		{path: "failing_loss_percent", kind: integer(1, 8, ""), fallback: "1", doc: []string{
			"Steady packet loss at which one of several links counts as failing, even if Corosync tolerates it",
			"Below it, status and preflight count the link as a backup link. Loss that causes one token timeout a week always raises an alert."}},
		{path: "unusual_delay", kind: timeSpan(time.Millisecond, 10*time.Second, ""), fallback: "20ms", doc: []string{
			"Increase of a link's mean latency or jitter over its usual value that raises a warning",
			"The value must also be twice the usual one for a minute. Latency that causes token timeouts always raises an alert."}},
		{path: "targets", kind: hosts(), doc: []string{
			"Hosts to monitor in addition to the cluster, or without one: names or addresses (docs/mesh.md)",
			"They run 'quorumwatch mesh' or 'quorumwatch reflect', and share probe.key_file; without one probes are not authenticated, and they run 'reflect --open'."}},
		{path: "web.listen", kind: endpoints(), fallback: "127.0.0.1:8412", doc: []string{
			"Addresses to listen on; [] for no server",
			"Only this host by default, because a report contains every node, address and weak point of the cluster. Other addresses",
			"require TLS and a login: that of Proxmox VE on its nodes, else config_file."}},
		{path: "web.config_file", kind: path(), doc: []string{
			"TLS and users: a web configuration file of Prometheus' exporter-toolkit"}},
		{path: "web.url", kind: pageURL(), doc: []string{
			"URL of the web page, for links in notifications, such as https://{host}.example.org:8412/",
			"{host} is the name of this host. Without a URL, notifications link to the first address in listen that is not loopback."}},
		{path: "log.level", kind: choice("trace", "debug", "info", "warn", "error"), fallback: "info", doc: []string{
			"Lowest level that is logged: trace, debug, info, warn or error"}},
		{path: "log.format", kind: choice(formatWords...), fallback: "auto", doc: []string{
			"Format of log lines; auto is console on a terminal, json elsewhere"}},
		{path: "state_dir", kind: path(), fallback: DefaultStateDir, doc: []string{
			"Directory for data that survives a restart; traces of incidents are in its folder traces"}},
		{path: "trace.keep", kind: timeSpan(10*time.Minute, 24*time.Hour, ""), fallback: "1h", doc: []string{
			"How long the recording is kept in memory",
			"An hour of five healthy nodes takes about ten kilobytes. At 4 MiB the oldest part is dropped."}},
		{path: "trace.files", kind: integer(1, 10000, "none"), fallback: "100", doc: []string{
			"Maximum number of incident trace files; the oldest are removed"}},
		{path: "trace.size", kind: integer(1, 100000, ""), fallback: "200", doc: []string{
			"Maximum size of these files together, in MiB"}},
		{path: "alerts.repeat_interval", kind: timeSpan(time.Minute, 7*24*time.Hour, "never"), fallback: "4h", doc: []string{
			"Time after which the notification about an open incident is repeated; 0 for never"}},
		{path: "alerts.cut_after", kind: timeSpan(250*time.Millisecond, 10*time.Second, "the token timeout"), fallback: "0", doc: []string{
			"Time without packets on all links after which a critical alert reports a network partition, if shorter than the token timeout; 0 for the token timeout",
			"With 1s, a partition is reported about 2 s earlier, but every gap of that length also raises the alert."}},
		{path: "alerts.labels", kind: labels(), doc: []string{
			"Your own labels for every notification, such as the customer (docs/alerts.md#labels-for-customers)",
			"The label cluster replaces the name of the cluster. An alert that is open keeps its identity if the labels change.",
		}, sample: []string{
			"customer: acme",
		}},
		{path: "alerts.runbook_url", kind: runbookURL(), doc: []string{
			"URL of your own runbook, for the link in notifications; empty: the runbooks of quorumwatch",
			"{section} is replaced by the name of the section in docs/runbooks.md, such as cut."}},
		{path: "alerts.proxmox", kind: choice("auto", "never"), fallback: "auto", doc: []string{
			"Use Proxmox VE's own notifications: auto (if there is Proxmox VE on this machine) or never",
			"Its matchers get the type quorumwatch and the severities error (critical), warning and info."}},
		{path: "alerts.proxmox_details", kind: choice("brief", "full"), fallback: "brief", doc: []string{
			"Details in those notifications: brief omits addresses and names of guests, full does not"}},
		{path: "alerts.heartbeat", kind: secretURL(), doc: []string{
			"URL of an external dead man's switch, which warns you if this node's agent stops calling it; empty: none",
			"Each node needs its own switch: {node} is replaced by its name, {slug} by that name as healthchecks.io needs it."}},
		{path: "alerts.heartbeat_interval", kind: timeSpan(10*time.Second, time.Hour, ""), fallback: "1m", doc: []string{
			"Time between two calls of the dead man's switch"}},
		{path: "alerts.receivers", kind: objects[rawReceiver](), doc: []string{
			"Notification receivers; docs/alerts.md has an example of each type",
			"Types: " + strings.Join(slices.Sorted(maps.Keys(receiverTypes)), ", ") + ".",
			"url, token, password and the value of a header can be in a file (file:/path) or in a variable (env:NAME).",
			"All types have name (default: the type), min_severity (info, warning or critical), send_resolved and details: brief omits",
			"addresses and names of guests, full does not. send_updates: false omits the all-clear and the other updates.",
		}, sample: []string{
			"- type: ntfy",
			"  url: https://ntfy.sh/a-name-that-nobody-guesses",
			"  token: file:/etc/quorumwatch/ntfy.token",
			"- type: telegram",
			"  token: file:/etc/quorumwatch/telegram.token",
			"  channel: \"-1001234567890\"",
			"- type: alertmanager",
			"  urls: [\"http://am1.example.org:9093\", \"http://am2.example.org:9093\"]",
			"- type: smtp",
			"  server: mail.example.org:587",
			"  user: quorumwatch@example.org",
			"  password: file:/etc/quorumwatch/mail.password",
			"  from: quorumwatch@example.org",
			"  to: [admin@example.org]",
			"- type: webhook # docs/webhook.md describes its JSON object; template_file replaces it",
			"  name: on-call",
			"  url: https://alerts.example.org/quorumwatch",
			"  headers:",
			"    - name: Authorization",
			"      value: file:/etc/quorumwatch/on-call.token",
			"  min_severity: warning",
			"  send_resolved: true",
			"  send_updates: true",
			"  details: brief",
			"  timeout: 10s",
		}},
		{path: "reports.make", kind: choice("never", "incidents", "loss", "both"), fallback: "never", doc: []string{
			"Create a report: never, incidents (when one ends), loss (when a path lost more than 10 % for a minute) or both",
			"Reports are at least an hour apart. They include pings and traceroutes to the peers."}},
		{path: "reports.hub", kind: secretURL(), doc: []string{
			"URL of the hub that gets these reports; empty: the last 20 are in the folder reports of state_dir"}},
		{path: "reports.key_file", kind: secretFile(), doc: []string{
			"File with the API key of the hub"}},
		{path: "agent.ca_file", kind: path(), noFlag: true, doc: []string{
			"CA certificates (PEM) of the agents; empty: the system's"}},
		{path: "agent.fingerprints", kind: fingerprints(), noFlag: true, doc: []string{
			"SHA-256 fingerprints of the agents' certificates, as Proxmox VE shows them; they replace the CA"}},
		{path: "agent.token", kind: secret(), noFlag: true, doc: []string{
			"Proxmox VE API token with Sys.Audit: user@realm!name=secret, or its source: file:/path or env:NAME"}},
		{path: "agent.user", kind: word(), noFlag: true, doc: []string{
			"User of an agent with web.config_file"}},
		{path: "agent.password", kind: secret(), noFlag: true, doc: []string{
			"Password of that user, or its source: file:/path or env:NAME"}},
		{path: "clusters", kind: objects[rawCluster](), doc: []string{
			"Clusters that 'quorumwatch status' shows, and that an agent shows at /clusters; --agent accepts their names (docs/clusters.md).",
			"List an agent at each site. A cluster may have the keys of the section agent, which replace those above.",
		}, sample: []string{
			"- name: atlas",
			"  agents: [n1.example.org, s1.example.org]",
			"  ca_file: /etc/quorumwatch/atlas-ca.pem",
			"  token: file:/etc/quorumwatch/atlas.token",
		}},
	}
}

// keysBelow returns the names of the keys in a section, or of the sections and keys of a whole file for "", with the types of their values.
func keysBelow(path string) map[string]reflect.Type {
	out := map[string]reflect.Type{}
	for _, k := range keys() {
		group, name, nested := strings.Cut(k.path, ".")
		switch {
		case path == "" && nested:
			out[group] = reflect.TypeFor[section]()
		case path == "":
			out[group] = k.kind.typ()
		case path == group && nested:
			out[name] = k.kind.typ()
		}
	}
	return out
}
