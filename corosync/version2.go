package corosync

import (
	"slices"
	"strings"
)

// ForCorosync2 reports whether the file is written as for Corosync 2: it has a key or a transport of that version, and
// nothing that only Corosync 3 reads. Many such files run under Corosync 3, too.
func (c *Config) ForCorosync2() bool {
	transport, _ := c.Values.str("totem.transport")
	old := slices.Contains([]string{"udp", "udpu", "iba"}, transport)
	if transport == "knet" || strings.Contains(c.Values["totem.ip_version"].Text, "-") {
		return false
	}

	for key := range c.Values {
		switch _, name := splitPath(key); {
		case strings.HasPrefix(name, "knet_"), name == "link_mode", name == "ring2_addr", name == "cluster_uuid":
			return false
		case strings.HasPrefix(name, "rrp_"), name == "ringnumber", name == "bindnetaddr":
			old = true
		}
	}

	return old
}

// HasKeysOfCorosync2 is ForCorosync2 for a file that Corosync 3 accepts. The transports udp and udpu, and their
// bindnetaddr, then show nothing, because Corosync 3 runs with them too.
func (c *Config) HasKeysOfCorosync2() bool {
	_, hasTransport := c.Values["totem.transport"]

	for key := range c.Values {
		_, name := splitPath(key)
		if strings.HasPrefix(name, "rrp_") || name == "ringnumber" || name == "bindnetaddr" && !hasTransport {
			return c.ForCorosync2()
		}
	}

	return false
}

// hintCorosync2 is the hint for what only Corosync 2 accepts.
func hintCorosync2(change string) string {
	return "right for Corosync 2: leave it while a node runs that; for Corosync 3, " + change
}

// since3 marks a reason why Corosync 3 does not start as one that Corosync 2 does not have, if the file is for that version.
func (v *validator) since3(p *Problem, change string) {
	if v.ForCorosync2() {
		p.Corosync2 = true
		p.Hint = hintCorosync2(change)
	}
}
