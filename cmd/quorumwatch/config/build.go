package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/alerts/heartbeat"
	"github.com/quorumwatch/quorumwatch/internal/remote"
	"github.com/quorumwatch/quorumwatch/proxmox/api"
)

// duration returns the value of a key for a time. Viper does not know days.
func (m *merged) duration(key string) time.Duration {
	d, _ := parseDuration(m.viper.GetString(key)) // The key's own check reports a mistake.
	return d
}

// build converts the validated text to typed values, and checks the rules that involve several keys.
func (m *merged) build() Config {
	text, duration := m.viper.GetString, m.duration
	repeat, reports := duration("alerts.repeat_interval"), text("reports.make")
	c := Config{
		Corosync: Corosync{
			ConfigFile: text("corosync.config"),
			AuthKey:    text("corosync.authkey"),
			Node:       text("corosync.node"),
			ToolsDir:   text("corosync.tools_dir"),
			LogFile:    text("corosync.log_file"),
		},
		Proxmox:      m.buildProxmox(),
		Probe:        m.buildProbe(),
		Sites:        m.buildSites(),
		StorageSites: m.buildStorageSites(),
		DeviceSite:   m.buildDeviceSite(),
		Accepted:     m.buildAccepted(),
		Login:        m.buildLogin(),
		Clusters:     m.buildClusters(),
		UsuallyOff:   m.viper.GetStringSlice("usually_off"),
		FailingLoss:  float64(m.number("failing_loss_percent")) / 100,
		UnusualDelay: duration("unusual_delay"),
		Targets:      m.viper.GetStringSlice("targets"),
		Web:          Web{Listen: m.viper.GetStringSlice("web.listen"), ConfigFile: text("web.config_file"), URL: text("web.url")},
		Log:          Log{Format: Format(slices.Index(formatWords, text("log.format")))},
		StateDir:     text("state_dir"),
		Trace: Trace{
			Keep:  duration("trace.keep"),
			Files: m.number("trace.files"),
			Size:  int64(m.number("trace.size")) << 20,
		},
		Alerts: Alerts{
			Repeat:      repeat,
			CutAfter:    duration("alerts.cut_after"),
			Receivers:   m.buildReceivers(repeat),
			Labels:      m.buildLabels(),
			RunbookURL:  text("alerts.runbook_url"),
			Proxmox:     text("alerts.proxmox") == "auto",
			ProxmoxFull: text("alerts.proxmox_details") == "full",
			Heartbeat:   heartbeat.Config{URL: m.secret("alerts.heartbeat", text("alerts.heartbeat")), Every: duration("alerts.heartbeat_interval")},
		},
		Reports: Reports{
			Incidents: reports == "incidents" || reports == "both",
			Loss:      reports == "loss" || reports == "both",
			Hub:       remote.Secret(text("reports.hub")),
		},
	}
	for i, address := range c.Web.Listen {
		if slices.Contains(c.Web.Listen[:i], address) {
			m.report(fmt.Sprintf("web.listen[%d]", i), problem("", "%s is listed twice", address))
		}
	}
	if file := text("reports.key_file"); file != "" {
		c.Reports.Key = remote.Secret("file:" + file)
	}
	c.Log.Level, _ = zerolog.ParseLevel(text("log.level"))
	return c
}

// number returns an integer. Viper's GetInt would read 010 as an octal number.
func (m *merged) number(path string) int {
	n, _ := strconv.Atoi(m.viper.GetString(path))
	return n
}

func (m *merged) buildProxmox() Proxmox {
	p := Proxmox{
		Files:    m.viper.GetString("proxmox.files") == "auto",
		Interval: m.duration("proxmox.interval"),
		API: api.Config{
			Endpoints:    m.viper.GetStringSlice("proxmox.endpoints"),
			TokenFile:    m.viper.GetString("proxmox.token_file"),
			CAFile:       m.viper.GetString("proxmox.ca_file"),
			Fingerprints: m.viper.GetStringSlice("proxmox.fingerprints"),
		},
	}
	if len(p.API.Endpoints) == 0 {
		for _, key := range []string{"proxmox.token_file", "proxmox.ca_file", "proxmox.fingerprints"} {
			if len(m.viper.GetStringSlice(key)) > 0 { // also true for a non-empty string
				m.report(key, problem("set proxmox.endpoints", "has no effect without proxmox.endpoints"))
			}
		}
	} else if p.API.TokenFile == "" {
		m.report("proxmox.endpoints", problem("set proxmox.token_file; 'quorumwatch proxmox token' shows how to make a token", "the API needs a token"))
	} else if _, err := api.New(p.API); err != nil {
		m.report("proxmox.endpoints", problem("", "%v", err))
	}
	return p
}

func (m *merged) buildProbe() Probe {
	p := Probe{
		Port:             uint16(m.number("probe.port")),
		Interval:         m.duration("probe.interval"),
		FullSize:         m.number("probe.full_size"),
		FullSizeInterval: m.duration("probe.full_size_interval"),
		Auth:             Auth(slices.Index(authWords, m.viper.GetString("probe.auth"))),
		KeyFile:          m.viper.GetString("probe.key_file"),
		Allow:            []netip.Prefix{},
	}
	for _, s := range m.viper.GetStringSlice("probe.allow") {
		prefix, _ := parsePrefix(s)
		p.Allow = append(p.Allow, prefix)
	}
	if p.FullSize > 0 && p.FullSizeInterval < p.Interval {
		m.report("probe.full_size_interval", problem("full-size probes must not be sent more often than the small ones",
			"%s is shorter than probe.interval, %s", short(p.FullSizeInterval), short(p.Interval)))
	}
	const both = "set both, such as auth: key-file and key_file: /etc/quorumwatch/probe.key, or neither"
	switch {
	case p.Auth == AuthKeyFile && p.KeyFile == "":
		m.report("probe.auth", problem(both, "key-file needs probe.key_file"))
	case p.Auth != AuthKeyFile && p.KeyFile != "":
		m.report("probe.key_file", problem(both, "has no effect with probe.auth %s", authWords[p.Auth]))
	}
	return p
}

// rawSite is an element of sites: a place whose nodes and storages can fail together.
type rawSite struct {
	Name  string   `yaml:"name"`
	Nodes []string `yaml:"nodes"` // names, or nodeids in decimal

	Storages []string `yaml:"storages,omitempty"`
	QDevice  string   `yaml:"qdevice,omitempty"`
}

func (m *merged) buildSites() map[string]string {
	siteOf := map[string]string{}
	sites := listOf[rawSite](m, "sites")
	for i, s := range sites {
		at := fmt.Sprintf("sites[%d]", i)
		if s.Name == "" {
			m.report(at, problem("", "a site needs a name"))
		}
		if len(s.Nodes)+len(s.Storages) == 0 && s.QDevice == "" {
			m.report(at, problem("write nodes: [n1, n2]", "a site needs nodes"))
		}
		if slices.ContainsFunc(sites[:i], func(other rawSite) bool { return other.Name == s.Name && s.Name != "" }) {
			m.report(at+".name", problem("", "two sites are named %q", s.Name))
		}
		for j, node := range s.Nodes {
			if other, taken := siteOf[node]; taken {
				m.report(fmt.Sprintf("%s.nodes[%d]", at, j), problem("", "node %q is already in site %q", node, other))
			}
			siteOf[node] = s.Name
		}
	}
	return siteOf
}

// buildDeviceSite returns the site that has the QDevice's server, or "".
func (m *merged) buildDeviceSite() (site string) {
	for i, s := range listOf[rawSite](m, "sites") {
		switch at := fmt.Sprintf("sites[%d].qdevice", i); {
		case s.QDevice == "" || !m.enabled(at, s.QDevice):
		case site != "":
			m.report(at, problem("", "the QDevice is already in site %q", site))
		default:
			site = s.Name
		}
	}
	return site
}

// buildStorageSites returns the site of each storage that sites names, or nil.
func (m *merged) buildStorageSites() (siteOf map[string]string) {
	for i, s := range listOf[rawSite](m, "sites") {
		for j, storage := range s.Storages {
			at := fmt.Sprintf("sites[%d].storages[%d]", i, j)

			switch other, taken := siteOf[storage]; {
			case storage == "" || strings.ContainsAny(storage, " ,:/"):
				m.report(at, problem("write its name as in /etc/pve/storage.cfg: storages: [nas, san]", "%q is not the name of a storage", storage))
			case taken:
				m.report(at, problem("give a storage that survives the loss of any site a site of its own, without nodes", "storage %q is already in site %q", storage, other))
			case siteOf == nil:
				siteOf = map[string]string{storage: s.Name}
			default:
				siteOf[storage] = s.Name
			}
		}
	}
	return siteOf
}
