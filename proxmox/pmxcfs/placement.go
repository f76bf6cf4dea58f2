package pmxcfs

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// offers is what the nodes of a cluster offer to guests.
type offers struct {
	nodes    []string
	storages map[string]storage  // by name
	mappings map[string][]string // the nodes that have a mapping, by its name as in needs

	// jobs has the replication jobs, by the number of the guest.
	jobs map[int][]placement.Replica

	// liveMappings has the mappings whose devices can migrate live.
	liveMappings map[string]bool

	cpus cpuTypes
}

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' || r == ';' })
}

// readOffers reads the storages, replication jobs, mappings and CPU types. It returns false if a file cannot be read.
func (p *pass) readOffers() (o offers, ok bool) {
	ok = true
	read := func(name string) string {
		text, readable := p.file(proxmox.PartGuests, pveDir+"/"+name)
		ok = ok && readable
		return string(text)
	}

	o = offers{
		storages: map[string]storage{}, mappings: map[string][]string{}, liveMappings: map[string]bool{}, jobs: map[int][]placement.Replica{},
	}

	for _, s := range parseSections(read("storage.cfg")) {
		o.storages[s.ID] = parseStorage(s)
	}

	for _, job := range parseSections(read("replication.cfg")) {
		number, _, _ := strings.Cut(job.ID, "-")
		guest := int(wholeNumber(number, 31))
		o.jobs[guest] = append(o.jobs[guest], parseReplica(job))
	}

	for _, kind := range []string{"pci", "usb", "directory"} {
		o.addMappings(kind, read("mapping/"+kind+".cfg"))
	}
	o.cpus = cpuTypes{custom: parseSections(read("virtual-guest/cpu-models.conf")), resolved: map[string]placement.CPU{}}

	return o, ok
}

// parseReplica parses a job of replication.cfg, whose rate is in MB/s.
func parseReplica(job section) placement.Replica {
	return placement.Replica{
		Node: job.Keys["target"], Disabled: isOn(job.Keys["disable"]), Removed: job.Keys["remove_job"] != "", Rate: limitOf(job.Keys["rate"], 1e6/1024),
	}
}

// replicas returns the nodes to which a guest is replicated, or was until its job was disabled.
func (o *offers) replicas(guest int) (nodes []string) {
	for _, job := range o.jobs[guest] {
		if !job.Removed {
			nodes = append(nodes, job.Node)
		}
	}

	return nodes
}

// addMappings reads a file in which each name is followed by indented lines such as "map id=10de:2231,node=pve1".
func (o *offers) addMappings(kind, text string) {
	name := ""
	for line := range strings.Lines(text) {
		words := strings.Fields(line)

		switch indented := line != strings.TrimLeft(line, " \t"); {
		case len(words) == 0, strings.HasPrefix(words[0], "#"):
		case !indented:
			name = kind + "/" + words[0]
		case words[0] == "map":
			o.mappings[name] = append(o.mappings[name], parseOptions(strings.Join(words[1:], " "))["node"])
		case words[0] == "live-migration-capable":
			o.liveMappings[name] = len(words) == 1 || isOn(words[1])
		}
	}
}

// readPlacement reads where the guests could go, unless the cluster's state in s is incomplete. settings has those of
// datacenter.cfg, and is nil if they are unknown.
func (p *pass) readPlacement(s *proxmox.Snapshot, known map[int]guest, reported *reports, settings *proxmox.Placement) {
	offered, ok := p.readOffers()
	if !ok || len(s.Nodes) == 0 || !p.Known(proxmox.PartGuests) || !s.Known(proxmox.PartRules) {
		return
	}

	for _, n := range s.Nodes {
		offered.nodes = append(offered.nodes, n.Name)
	}

	if len(offered.storages) == 0 && slices.ContainsFunc(p.Guests, func(g proxmox.Guest) bool { return known[g.ID].needs.namesStorage() }) {
		p.unclear(proxmox.TopicPlacement, "storage.cfg lacks the storages of the guests")
	}
	if !offered.storages["local"].defined() { // It always exists (PVE/Storage/Plugin.pm parse_config).
		offered.storages["local"] = storage{kind: "dir"}
	}
	if settings != nil && !slices.Contains(shutdownPolicies, settings.Policy) {
		p.unclear(proxmox.TopicPlacement, "datacenter.cfg has a shutdown_policy that the agent does not know")
	}

	p.GuestGroups = p.groupGuests(s, &offered, known)
	if p.Placement = settings; settings == nil {
		return
	}

	p.Placement.Storages = offered.sharedStorages()
	p.Placement.Guests = offered.groupByNeeds(p.Guests, known)
	for _, node := range offered.nodes {
		p.Placement.Offers = append(p.Placement.Offers, reported.offer(node, p.At))
	}

	// A guest that HA is about to start has no report yet that says so.
	wanted := map[string]bool{}
	for _, v := range s.Services {
		wanted[v.SID] = v.Countable()
	}
	for i := range p.Guests {
		g := &p.Guests[i]
		if n := known[g.ID].needs; n != nil && (g.MayRun() || wanted[g.SID()]) {
			p.Placement.Demands = append(p.Placement.Demands, offered.demandOf(g, n, reported.guests[g.ID]))
		}
	}
	if len(p.Placement.Demands) > maxDemands {
		p.Placement.Demands = nil
	}
}

// maxDemands is the number of guests above which their sizes stay unknown. The commands refuse a report with a much longer list.
const maxDemands = 8000

// groupGuests returns the guests that may run, by where they could start.
func (p *pass) groupGuests(s *proxmox.Snapshot, offered *offers, known map[int]guest) []proxmox.GuestGroup {
	const maxNamed = 4

	forbidden := s.ForbiddenNodes()
	managed := map[string]bool{}
	for _, v := range s.Services {
		managed[v.SID] = v.Countable() || v.State == "freeze"
	}

	groups := []proxmox.GuestGroup{}
	for _, g := range p.Guests {
		if !g.MayRun() {
			continue
		}

		sid := g.SID()
		c := offered.others(g.Node)
		offered.narrowStart(&c, &g, known[g.ID].needs)
		c.drop(placement.Rule, func(node string) bool { return managed[sid] && slices.Contains(forbidden[sid], node) })

		group := proxmox.GuestGroup{Node: g.Node, Managed: managed[sid], Tie: proxmox.Tie(c.limit)}
		if c.limit != "" && len(c.nodes) > 0 {
			group.Elsewhere = c.nodes
		}

		i := slices.IndexFunc(groups, func(other proxmox.GuestGroup) bool {
			return other.Node == group.Node && other.Managed == group.Managed && other.Tie == group.Tie &&
				slices.Equal(other.Elsewhere, group.Elsewhere)
		})
		if i < 0 {
			i = len(groups)
			groups = append(groups, group)
		}

		if groups[i].Count++; groups[i].Count <= maxNamed {
			groups[i].First = append(groups[i].First, sid)
		}
	}

	return groups
}

// readCeph reads the monitors in ceph.conf. If the file cannot be read, they stay as they were.
func (p *pass) readCeph(earlier []proxmox.CephMonitor) {
	p.CephMonitors = earlier

	text, ok := p.file(proxmox.PartConf, pveDir+"/ceph.conf")
	if !ok {
		p.unclear(proxmox.TopicCeph, "ceph.conf was not read")
		return
	}

	if p.CephMonitors = proxmox.ParseCephMonitors(string(text)); len(text) > 0 && len(p.CephMonitors) == 0 {
		p.unclear(proxmox.TopicCeph, "ceph.conf names no monitor")
	}
}
