package proxmox

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// CephMonitor is a monitor of the cluster's own Ceph. Either field can be empty.
type CephMonitor struct {
	Name    string // Proxmox VE names a monitor after its node
	Address string // an IP address or a host name, without a port
}

// ParseCephMonitors returns the monitors that a ceph.conf names. Like Ceph's clients it believes mon_host, if that is
// set; the sections [mon.NAME] then only give the names.
func ParseCephMonitors(text string) []CephMonitor {
	hosts, sections := readCephConf(text)

	// Sections without addresses cannot be matched, but they are complete if there are as many.
	anonymous := !slices.ContainsFunc(sections, func(m CephMonitor) bool { return m.Address != "" })
	if len(hosts) == 0 || (anonymous && len(sections) == len(hosts)) {
		return sections
	}

	monitors := make([]CephMonitor, len(hosts))
	for i, host := range hosts {
		monitors[i].Address = host
		if k := slices.IndexFunc(sections, func(m CephMonitor) bool { return m.Address == host }); k >= 0 {
			monitors[i].Name = sections[k].Name
		}
	}

	return monitors
}

// readCephConf returns the hosts in mon_host, and the monitors that have a section.
func readCephConf(text string) (hosts []string, sections []CephMonitor) {
	section := ""
	monitor := -1 // the index of the section's monitor

	for line := range strings.Lines(strings.ReplaceAll(input.Unix(text), "\\\n", " ")) {
		line = strings.TrimSpace(cephComment.ReplaceAllString(line, ""))

		if header, ok := strings.CutPrefix(line, "["); ok {
			section = strings.TrimSpace(strings.TrimSuffix(header, "]"))
			monitor = -1

			if name, ok := strings.CutPrefix(section, "mon."); ok && name != "" {
				monitor = slices.IndexFunc(sections, func(m CephMonitor) bool { return m.Name == name })
				if monitor < 0 {
					monitor = len(sections)
					sections = append(sections, CephMonitor{Name: name})
				}
			}
			continue
		}

		// Ceph reads spaces and hyphens in a key as underscores.
		key, value, _ := strings.Cut(line, "=")
		key = strings.Join(strings.Fields(strings.ReplaceAll(key, "-", " ")), "_")

		switch found := CephHosts(value); {
		case key == "mon_host" && section == "global":
			hosts = found
		case monitor >= 0 && len(found) > 0 && slices.Contains([]string{"public_addr", "public_addrv", "mon_addr"}, key):
			sections[monitor].Address = found[0]
		}
	}

	return hosts, sections
}

var (
	// cephComment matches from # or ; to the end of a line, unless quotation marks follow, between which ; is a separator.
	cephComment = regexp.MustCompile(`^\s*[#;].*|#.*|;[^"]*$`)

	// cephDecoration matches the protocol before an address, and the nonce after it.
	cephDecoration = regexp.MustCompile(`^\[?(v1|v2|any):|/\d+\]?$`)
)

// CephHosts returns the hosts in a list of Ceph's addresses, each once: "10.0.0.1 [v2:10.0.0.2:3300/0,v1:10.0.0.2:6789/0]".
func CephHosts(list string) (hosts []string) {
	for _, word := range strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" \t\r\n,;\"", r) }) {
		word = cephDecoration.ReplaceAllString(word, "")

		host, _, _ := net.SplitHostPort(strings.TrimSuffix(word, "]")) // Without a port it returns no host.
		host = strings.ToLower(strings.Trim(cmp.Or(host, word), "[]"))
		if host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}

	return hosts
}

// CephData says which hosts the pools of the cluster's own Ceph need.
type CephData struct {
	// Unknown says in a clause why that is not known. Hosts, Pools and Sites are then empty.
	Unknown string `json:"unknown,omitempty"`

	// Quorum is the last answer about the monitors, or nil. It outlasts a Ceph that stops answering, because silence does not
	// show that a monitor is back.
	Quorum *CephQuorum `json:"-"`

	// Hosts has the names of the hosts with OSDs.
	Hosts []string   `json:"hosts,omitempty"`
	Pools []CephPool `json:"pools,omitempty"`

	// Sites has the two sites of stretch mode, while either of them can go on without the other.
	Sites []CephSite `json:"sites,omitempty"`
}

// CephQuorum is what Ceph says about its monitors. ceph.conf shows neither which are down, nor stretch mode.
type CephQuorum struct {
	Monitors   []CephMonitor
	Members    []string // the names of those in the quorum
	TieBreaker string   // the name of that monitor in stretch mode; else ""

	// Locations has the CRUSH location of each of the Monitors, such as {datacenter=north}.
	Locations []string
}

// Complete reports whether all monitors are in the quorum.
func (q *CephQuorum) Complete() bool { return len(q.Members) >= len(q.Monitors) }

// CephSite is a site in stretch mode. The numbers are indexes of CephData.Hosts and of CephQuorum.Monitors.
type CephSite struct {
	Hosts    []int `json:"hosts"`
	Monitors []int `json:"monitors"`
}

// CephPool is a pool. It blocks as soon as one of its placement groups has fewer than min_size copies.
type CephPool struct {
	Name string `json:"name"`

	// Stretched says that a placement group also needs copies in several sites. Fatal and Degraded count that.
	Stretched bool `json:"stretched,omitempty"`

	// Fatal has the sets of hosts without which a placement group that has all its copies falls below min_size. The numbers
	// are indexes of CephData.Hosts.
	Fatal [][]int `json:"fatal,omitempty"`

	// Degraded is the same for the placement groups that lack copies now. An empty set means that one blocks already.
	Degraded [][]int `json:"degraded,omitempty"`
}
