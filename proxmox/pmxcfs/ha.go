package pmxcfs

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// managerFile is manager_status as it was last read. It is large and changes only every 10 s.
type managerFile struct {
	read     bool
	text     []byte
	status   proxmox.HAStatus
	requests requests
}

// requests is what the administrator has asked of the manager, according to manager_status.
type requests struct {
	Disarm struct{ Mode proxmox.Text }
	Nodes  map[string]struct{ Maintenance proxmox.Bool } `json:"node_request"`
}

// applyTo returns a copy of a Placement with these requests, or nil for nil.
func (r *requests) applyTo(read *proxmox.Placement) *proxmox.Placement {
	if read == nil {
		return nil
	}

	c := *read
	c.Disarm = placement.DisarmMode(r.Disarm.Mode)
	for name, request := range r.Nodes {
		c.Nodes = append(c.Nodes, placement.Node{Name: name, Maintenance: request.Maintenance.Tri == proxmox.Yes})
	}

	return &c
}

// readHA reads the files of the HA stack. last is kept between passes.
func (p *pass) readHA(last *managerFile) {
	const name = pveDir + "/ha/manager_status"
	text, ok := p.file(proxmox.PartHA, name)
	if !ok {
		return
	}
	if !last.read || !bytes.Equal(last.text, text) {
		status, err := proxmox.ParseManager(text)
		if err != nil {
			p.Faults = append(p.Faults, faultOf(proxmox.PartHA, name, err))
			return
		}
		*last = managerFile{read: true, text: text, status: status}
		_ = json.Unmarshal(text, &last.requests) // An empty file has no requests.
	}

	nodes := []string{p.View} // if pmxcfs is detached
	if len(p.Nodes) > 0 {
		nodes = nil
		for _, n := range p.Nodes {
			nodes = append(nodes, n.Name)
		}
	}
	lrms := map[string][]byte{}
	for _, n := range nodes {
		if file, ok := p.file(proxmox.PartHA, pveDir+"/nodes/"+n+"/lrm_status"); ok && file != nil {
			lrms[n] = file
		}
	}
	status := last.status.WithLRMs(lrms)
	p.HA, p.Services = status.HA, status.Services
	p.Starting = last.status.Starting
	for i := range p.Nodes {
		p.Nodes[i].HAState = status.Nodes[p.Nodes[i].Name]
	}
	p.readLocks()
	p.markRead(proxmox.PartHA)
	p.readRules()
}

// readLocks reads when the agent locks were last renewed: the modification times of directories that only root can read.
func (p *pass) readLocks() {
	if info, err := fs.Stat(p.dir, pveDir+"/priv/lock/ha_manager_lock"); err == nil && info.ModTime().Unix() > 0 {
		p.HA.ManagerLock = info.ModTime()
	}

	for i := range p.HA.LRMs {
		l := &p.HA.LRMs[i]
		name := pveDir + "/priv/lock/ha_agent_" + l.Node + "_lock"
		info, err := fs.Stat(p.dir, name)
		switch {
		case err == nil && info.ModTime().Unix() > 0:
			l.Lock = info.ModTime()
		case errors.Is(err, fs.ErrNotExist):
			l.Unlocked = true
		case err != nil:
			f := faultOf(proxmox.PartHA, name, err)
			f.Hint = "run as root to make the fence countdown exact to a second"
			p.Faults = append(p.Faults, f)
			return
		}
	}
}

// readRules reads where services may run: rules, or the groups of Proxmox VE 8, to which the services refer.
func (p *pass) readRules() {
	resources, ok1 := p.file(proxmox.PartRules, pveDir+"/ha/resources.cfg")
	rules, ok2 := p.file(proxmox.PartRules, pveDir+"/ha/rules.cfg")
	groups, ok3 := p.file(proxmox.PartRules, pveDir+"/ha/groups.cfg")
	if !ok1 || !ok2 || !ok3 {
		return
	}
	for _, s := range parseSections(string(rules)) {
		if rule, known := proxmox.RuleFrom(s.Kind, s.ID, s.Keys); known {
			p.Rules = append(p.Rules, rule)
		} else {
			p.unclear(proxmox.TopicPlacement, "ha/rules.cfg has a kind of rule that the agent does not know")
		}
	}
	grouped := map[string][]string{}
	for _, s := range parseSections(string(resources)) {
		for i, rule := range p.Rules {
			if failback, set := s.Keys["failback"]; set && !isOn(failback) && slices.Contains(rule.Services, s.Kind+":"+s.ID) {
				p.Rules[i].NoFailback = append(rule.NoFailback, s.Kind+":"+s.ID)
			}
		}
		grouped[s.Keys["group"]] = append(grouped[s.Keys["group"]], s.Kind+":"+s.ID)
		if len(p.Services) == 0 && p.HA.Master == "" && s.Keys["state"] != "ignored" {
			p.unclear(proxmox.TopicHA, "HA has guests, but its manager has left no status")
		}
	}
	for _, s := range parseSections(string(groups)) {
		if s.Kind == "group" {
			p.Rules = append(p.Rules, proxmox.GroupRule(s.ID, s.Keys, grouped[s.ID]))
		}
	}
	p.markRead(proxmox.PartRules)
}

// section is one block of Proxmox VE's section files (PVE::SectionConfig): resources.cfg, rules.cfg, groups.cfg.
//
//	vm: 100
//		state started
//		max_restart 2
type section struct {
	Kind string
	ID   string
	Keys map[string]string // a key without a value has "1"
}

// parseSections parses a section file. As in Proxmox VE, an indented line belongs to the section above, "#" begins a comment line, and invalid
// lines are ignored.
func parseSections(text string) []section {
	var all []section
	open := false
	for line := range strings.Lines(text) {
		indented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t")
		line = strings.TrimSpace(line)
		switch {
		case line == "":
			open = false
		case strings.HasPrefix(line, "#"):
		case !indented:
			kind, id, ok := strings.Cut(line, ":")
			open = ok && kind != "" && !strings.ContainsAny(kind, " \t")
			if open {
				all = append(all, section{Kind: strings.ToLower(kind), ID: strings.TrimSpace(id), Keys: map[string]string{}})
			}
		case open:
			key, value := line, "1"
			if blank := strings.IndexAny(line, " \t"); blank >= 0 {
				key, value = line[:blank], strings.TrimSpace(line[blank:])
			}
			all[len(all)-1].Keys[key] = value
		}
	}
	return all
}
