package pmxcfs

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// guest is a guest of .vmlist, at one version of its configuration.
type guest struct {
	proxmox.Guest
	version uint64
	needs   *needs // nil: its configuration has not been read
	earlier *needs // Those of its last configuration that was read, while needs is nil.
}

// configsFor is how long one pass reads configurations of guests. The next pass reads on.
const configsFor = deadline / 3

// readGuests reads the list of guests, whether they run, and their configurations. known contains the guests of earlier
// passes by id; their configurations are read again only if they have changed.
func (p *pass) readGuests(known map[int]guest) (reported reports) {
	const name = pveDir + "/.vmlist"
	data, ok := p.file(proxmox.PartGuests, name)
	if !ok || len(data) == 0 { // pmxcfs writes a version into it even without guests.
		return reported
	}
	guests, err := parseVMList(data)
	if err != nil {
		p.Faults = append(p.Faults, faultOf(proxmox.PartGuests, name, err))
		return reported
	}
	p.markRead(proxmox.PartGuests)
	reported = p.readReports()

	var due []*guest
	for i := range guests {
		g := &guests[i]
		old := known[g.ID]
		g.Name, g.Template = old.Name, old.Template
		if status, ok := reported.guests[g.ID]; ok {
			status.applyTo(&g.Guest, p.At)
		}

		if old.needs != nil && old.version == g.version && old.Node == g.Node {
			g.needs = old.needs
		} else {
			g.earlier = cmp.Or(old.needs, old.earlier)
			due = append(due, g)
		}
	}
	p.readConfigs(due)

	clear(known)
	for _, g := range guests {
		known[g.ID] = g
		g.Name = cmp.Or(g.Name, reported.guests[g.ID].name)
		p.Guests = append(p.Guests, g.Guest)
	}

	return reported
}

// readReports returns what pvestatd has reported.
func (p *pass) readReports() reports {
	text, ok := p.file(proxmox.PartRunning, pveDir+"/.rrd")
	if !ok || text == nil {
		return reports{}
	}
	p.markRead(proxmox.PartRunning)

	reported := parseRRD(string(text))
	p.Reported = reported.times()

	return reported
}

// readConfigs reads as many configurations as the time allows. A question about a node needs those of its running guests,
// and most questions are about the node on which they are asked.
func (p *pass) readConfigs(due []*guest) {
	rank := func(g *guest) int {
		switch {
		case !g.MayRun():
			return 2
		case g.Node != p.View:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(due, func(a, b *guest) int { return cmp.Compare(rank(a), rank(b)) })

	start := time.Now()
	for _, g := range due {
		if time.Since(start) >= configsFor {
			p.behind = true
			return
		}
		p.readConfig(g)
	}
}

// readConfig reads name, template and needs from a guest's configuration. A guest that has just moved has none here; the
// next pass finds its new node in .vmlist.
func (p *pass) readConfig(g *guest) {
	dir, key := "qemu-server", "name"
	if g.Kind == proxmox.Container {
		dir, key = "lxc", "hostname"
	}
	name := pveDir + "/nodes/" + g.Node + "/" + dir + "/" + strconv.Itoa(g.ID) + ".conf"
	data, err := readFile(p.dir, name)
	if err != nil {
		return
	}

	g.Name, g.Template = parseGuest(string(data), key)
	g.needs = parseNeeds(string(data))
	g.needs.dateVolumes(g.earlier, sync.OnceValue(func() time.Time {
		if info, err := fs.Stat(p.dir, name); err == nil {
			return info.ModTime()
		}

		return p.At
	}))
	g.earlier = nil
}

// parseGuest reads name and template from a guest's configuration. Sections, which begin with "[", are snapshots.
func parseGuest(text, nameKey string) (name string, template bool) {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "[") {
			break
		}
		key, value, _ := strings.Cut(line, ":")
		switch key {
		case nameKey:
			name = strings.TrimSpace(value)
		case "template":
			template = strings.TrimSpace(value) == "1"
		}
	}
	return name, template
}

// parseVMList reads .vmlist (pmxcfs status.c cfs_create_vmlist_msg), ascending by id.
func parseVMList(data []byte) ([]guest, error) {
	if len(data) == 0 {
		return nil, nil
	}
	var raw struct {
		IDs map[string]struct {
			Node    proxmox.Text
			Type    proxmox.Text
			Version proxmox.Int
		}
	}
	if err := json.Unmarshal(data, &raw); err != nil {
		return nil, err
	}
	var all []guest
	for text, g := range raw.IDs {
		id, err := strconv.Atoi(text)
		if err != nil {
			continue
		}
		all = append(all, guest{ID: id, Kind: proxmox.GuestKind(g.Type), Node: string(g.Node), version: g.Version.Uint()})
	}
	slices.SortFunc(all, func(a, b guest) int { return cmp.Compare(a.ID, b.ID) })
	return all, nil
}
