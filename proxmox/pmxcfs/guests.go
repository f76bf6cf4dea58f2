package pmxcfs

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// guest is a guest of .vmlist, at one version of its configuration.
type guest struct {
	proxmox.Guest
	version uint64
	needs   *needs // nil: its configuration has not been read
}

const (
	statusFor = time.Minute // how long a guest's status is valid; pvestatd reports it every 10 s

	// configsFor is how long one pass reads configurations of guests. The next pass reads on.
	configsFor = deadline / 3
)

// readGuests reads the list of guests, whether they run, and their configurations. known contains the guests of earlier
// passes by id; their configurations are read again only if they have changed.
func (p *pass) readGuests(known map[int]guest) {
	const name = pveDir + "/.vmlist"
	data, ok := p.file(proxmox.PartGuests, name)
	if !ok || len(data) == 0 { // pmxcfs writes a version into it even without guests.
		return
	}
	guests, err := parseVMList(data)
	if err != nil {
		p.Faults = append(p.Faults, faultOf(proxmox.PartGuests, name, err))
		return
	}
	p.markRead(proxmox.PartGuests)
	reported := p.readStatuses()

	var due []*guest
	for i := range guests {
		g := &guests[i]
		old := known[g.ID]
		g.Name, g.Template = old.Name, old.Template
		if status, ok := reported[g.ID]; ok {
			status.applyTo(&g.Guest, p.At)
		}

		if old.needs != nil && old.version == g.version && old.Node == g.Node {
			g.needs = old.needs
		} else {
			due = append(due, g)
		}
	}
	p.readConfigs(due)

	clear(known)
	for _, g := range guests {
		known[g.ID] = g
		g.Name = cmp.Or(g.Name, reported[g.ID].name)
		p.Guests = append(p.Guests, g.Guest)
	}
}

// readStatuses returns what pvestatd has reported, by the id of the guest.
func (p *pass) readStatuses() map[int]guestStatus {
	text, ok := p.file(proxmox.PartRunning, pveDir+"/.rrd")
	if !ok || text == nil {
		return nil
	}
	p.markRead(proxmox.PartRunning)

	lines := string(text)
	p.Reported = parseReported(lines)

	return parseRRD(lines)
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
	data, err := readFile(p.dir, pveDir+"/nodes/"+g.Node+"/"+dir+"/"+strconv.Itoa(g.ID)+".conf")
	if err == nil {
		g.Name, g.Template = parseGuest(string(data), key)
		g.needs = parseNeeds(string(data))
	}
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
		all = append(all, guest{Guest: proxmox.Guest{ID: id, Kind: proxmox.GuestKind(g.Type), Node: string(g.Node)}, version: g.Version.Uint()})
	}
	slices.SortFunc(all, func(a, b guest) int { return cmp.Compare(a.ID, b.ID) })
	return all, nil
}

// guestStatus is the latest status of a guest from pvestatd.
type guestStatus struct {
	name    string
	running proxmox.Tri
	at      time.Time
}

// applyTo sets whether a guest runs at a time.
func (s guestStatus) applyTo(g *proxmox.Guest, now time.Time) {
	if now.Sub(s.at) <= statusFor {
		g.Running = s.running
	} else {
		g.WasStopped = s.running == proxmox.No
	}
}

// parseRRD parses the guests of .rrd: "pve-vm-9.0/ID:uptime:name:status:template:ctime:...", "pve2.3-vm/ID" before Proxmox VE 9
// (pve-manager Service/pvestatd.pm). The status of a VM is QEMU's, such as "paused": every status except "stopped" means that it runs.
func parseRRD(text string) map[int]guestStatus {
	all := map[int]guestStatus{}
	for line := range strings.Lines(text) {
		f := strings.Split(strings.TrimRight(line, "\n\x00"), ":")
		kind, number, ok := strings.Cut(f[0], "/")
		if !ok || len(f) < 6 || !strings.HasPrefix(kind, "pve-vm-") && kind != "pve2.3-vm" {
			continue
		}
		id, err := strconv.Atoi(number)
		at, err2 := strconv.ParseInt(f[5], 10, 40)
		if err != nil || err2 != nil || f[3] == "" {
			continue
		}
		t := guestStatus{name: f[2], running: proxmox.TriOf(f[3] != "stopped"), at: time.Unix(at, 0)}
		if old, ok := all[id]; !ok || t.at.After(old.at) {
			all[id] = t
		}
	}
	return all
}

// parseReported returns the time of each node's newest entry in .rrd: "pve-storage-9.0/NODE/ID:ctime:..." or
// "pve-node-9.0/NODE:uptime:level:ctime:...", and "pve2-storage" and "pve2-node" before Proxmox VE 9. It returns nil
// without any entry. That of the node is enough: pvestatd still sends it when a dead metric server aborts its other reports.
func parseReported(text string) map[string]int64 {
	newest := map[string]int64{}

	for line := range strings.Lines(text) {
		kind, rest, _ := strings.Cut(line, "/")

		var timeField int
		switch {
		case kind == "pve2-storage" || strings.HasPrefix(kind, "pve-storage-"):
			timeField = 1
		case kind == "pve2-node" || strings.HasPrefix(kind, "pve-node-"):
			timeField = 3
		default:
			continue
		}

		if fields := strings.Split(rest, ":"); timeField < len(fields) {
			node, _, _ := strings.Cut(fields[0], "/")
			at, _ := strconv.ParseInt(fields[timeField], 10, 40) // 0 stands for none.
			newest[strings.Clone(node)] = max(newest[node], at)
		}
	}
	if len(newest) == 0 {
		return nil
	}

	return newest
}
