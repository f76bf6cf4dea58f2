package feedback

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/redact"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

var (
	// harmlessKey matches the sections that are copied. Its group is the name of the key.
	harmlessKey = lazyregexp.New(`^(?:totem|totem\.interface\.\d|quorum|quorum\.device|quorum\.device\.net)\.([a-z_]+)$`)

	ringKey = lazyregexp.New(`^ring(\d)_addr$`)
)

// confs returns corosync.conf at the beginning of a period, and after each change in it.
func confs(r *redact.Redactor, j month.Journal, from, until time.Time) []Conf {
	all := []Conf{}
	if j.Setup.Settings == nil {
		return all
	}

	settings := maps.Clone(j.Setup.Settings)
	for _, change := range slices.Backward(j.Changes) {
		if !change.Config || !change.At.After(from) {
			continue
		}
		if change.At.Before(until) {
			all = append(all, Conf{change.At.UTC(), conf(r, settings)})
		}
		for _, e := range change.Edits {
			settings[e.Name] = e.Old
		}
	}

	all = append(all, Conf{from.UTC(), conf(r, settings)})
	slices.Reverse(all)
	return all
}

// conf writes a new corosync.conf with the same timers, links and votes as some month.Settings. It invents all names and
// addresses, and learns the real names.
func conf(r *redact.Redactor, settings map[string]string) []string {
	root := &section{}
	root.set("totem.cluster_name", clusterName)

	nodes := map[uint32]*section{}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		value := settings[key]
		copied := harmlessKey.FindStringSubmatch(key)

		switch colon := strings.LastIndex(key, ": "); {
		case value == "":
		case colon >= 0:
			name, key := key[:colon], key[colon+2:]
			if id, err := strconv.ParseUint(settings[name+": nodeid"], 10, redact.IDBits); err == nil {
				r.NameAs(redact.Node, name, hostName(uint32(id)))
				setOfNode(nodes, uint32(id), key, value)
			}
		case key == "totem.cluster_name":
			r.NameAs(redact.Cluster, value, clusterName)
		case key == "quorum.device.net.host":
			r.Name(redact.Server, value)
			root.set(key, "198.19.255.1")
		case key == "totem.ip_version", key == "totem.keyfile": // They do not fit the new addresses, or the reader's host.
		case copied != nil && redact.PublicSetting(copied[1], value):
			root.set(key, value)
		}
	}

	lines := append(root.lines(""), "nodelist {")
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		lines = slices.Concat(lines, []string{"  node {"}, nodes[id].lines("    "), []string{"  }"})
	}
	return append(lines, "}")
}

func setOfNode(nodes map[uint32]*section, id uint32, key, value string) {
	if nodes[id] == nil {
		nodes[id] = &section{}
		nodes[id].set("name", hostName(id))
		nodes[id].set("nodeid", fmt.Sprint(id))
	}

	if ring := ringKey.FindStringSubmatch(key); ring != nil {
		nodes[id].set(key, ringAddress(ring[1], id))
	}
	if key == "quorum_votes" && redact.PublicSetting(key, value) {
		nodes[id].set(key, value)
	}
}

// ringAddress invents an address in the range for benchmarks, or in a reserved one if the nodeid needs more room.
func ringAddress(link string, id uint32) string {
	if id < 255 {
		return fmt.Sprintf("198.18.%s.%d", link, id)
	}
	return fmt.Sprintf("24%s.%d.%d.%d", link, byte(id>>16), byte(id>>8), byte(id))
}

// section is a section of corosync.conf. That of a link is named by its number.
type section struct {
	values map[string]string
	inner  map[string]*section
}

func (s *section) set(key, value string) {
	if s.values == nil {
		s.values, s.inner = map[string]string{}, map[string]*section{}
	}

	name, rest, nested := strings.Cut(strings.TrimPrefix(key, "interface."), ".")
	if !nested {
		s.values[name] = value
		return
	}
	if s.inner[name] == nil {
		s.inner[name] = &section{}
	}
	s.inner[name].set(rest, value)
}

func (s *section) lines(indent string) (lines []string) {
	for _, key := range slices.Sorted(maps.Keys(s.values)) {
		lines = append(lines, indent+key+": "+s.values[key])
	}

	for _, name := range slices.Sorted(maps.Keys(s.inner)) {
		head := []string{indent + name + " {"}
		if _, err := strconv.Atoi(name); err == nil {
			head = []string{indent + "interface {", indent + "  linknumber: " + name}
		}
		lines = slices.Concat(lines, head, s.inner[name].lines(indent+"  "), []string{indent + "}"})
	}
	return lines
}
