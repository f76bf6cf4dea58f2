package ceph

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

const (
	// maxHosts is the number of bits in a set of hosts.
	maxHosts = 64

	// maxSets bounds the sets of hosts in a Report. A replicated pool on 32 hosts has up to 496.
	maxSets = 4000
)

// Pools asks Ceph which monitors run, and where its pools have their copies. It is not safe for concurrent use.
type Pools struct {
	Runner ctl.Runner
	Conf   string // the path of ceph.conf

	// The copies move only with a new epoch of the OSD map. The manager may learn that some seconds later, so data is
	// settled only when it was read twice in one epoch.
	data    proxmox.CephData
	epoch   int
	settled bool

	quorum *proxmox.CephQuorum
	sites  []site // of stretch mode
}

// Read returns what Ceph says now, or why that is unknown. It runs four commands, one more for stretched pools, and only two
// if nothing has changed.
func (p *Pools) Read(ctx context.Context) proxmox.CephData {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()

	if err := p.renew(ctx); err != nil {
		why := format.Plain(err.Error())
		if errors.Is(err, context.DeadlineExceeded) {
			why = "Ceph does not answer"
		}
		p.data, p.epoch, p.settled, p.sites = proxmox.CephData{Unknown: why}, 0, false, nil
	}

	data := p.data
	data.Quorum, data.Sites = p.quorum, withMonitors(p.sites, p.quorum)

	return data
}

func (p *Pools) renew(ctx context.Context) error {
	c := client{p.Runner, p.Conf}

	var status json.RawMessage
	if err := c.decode(ctx, &status, "quorum_status"); err != nil {
		return err
	}
	quorum, err := parseQuorum(status)
	if err != nil {
		return err
	}
	p.quorum = &quorum

	var a answers
	if err := c.decode(ctx, &a.osdMap, "osd", "dump"); err != nil {
		return err
	}
	if p.settled && a.osdMap.Epoch == p.epoch {
		return nil
	}

	if err := c.decode(ctx, &a.hosts, "node", "ls", "osd"); err != nil {
		return err
	}
	if err := c.decode(ctx, &a.groups, "pg", "dump", "pgs_brief"); err != nil {
		return err
	}

	if slices.ContainsFunc(a.osdMap.Pools, poolSettings.stretched) {
		if err := c.decode(ctx, &a.tree, "osd", "tree"); err != nil {
			return err
		}
	}

	p.data, err = a.data()
	p.sites = a.stretchSites()
	p.epoch, p.settled = a.osdMap.Epoch, a.osdMap.Epoch == p.epoch && !slices.ContainsFunc(a.groups.Stats, group.inactive)

	return err
}

// decode runs a command, and decodes its output.
func (c client) decode(ctx context.Context, into any, args ...string) error {
	text, err := c.run(ctx, args...)
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		return fmt.Errorf("'ceph %s': %w", strings.Join(args, " "), err)
	}

	return nil
}

// answers are the outputs of the commands about OSDs and pools.
type answers struct {
	osdMap struct {
		Epoch int
		Pools []poolSettings
		OSDs  []struct{ OSD, Up int }

		Stretch stretchMode `json:"stretch_mode"`
	}

	tree   crushTree
	hostOf map[int]int // data sets it to the index of the host of each running OSD

	hosts  map[string][]int // the ids of the OSDs, by host
	groups struct {
		Stats []group `json:"pg_stats"`
	}
}

type poolSettings struct {
	ID      int    `json:"pool"`
	Name    string `json:"pool_name"`
	Size    int    `json:"size"`
	MinSize int    `json:"min_size"`
	Groups  int    `json:"pg_num"`

	// A stretched pool needs copies in Sites buckets of the CRUSH type SiteType. One of them must be the bucket Mandatory,
	// if that is one: the id of a bucket is negative.
	Sites     int `json:"peering_crush_bucket_count"`
	SiteType  int `json:"peering_crush_bucket_barrier"`
	Mandatory int `json:"peering_crush_bucket_mandatory_member"`
}

// group is a placement group.
type group struct {
	ID     string `json:"pgid"`  // the id of its pool, a dot, and its number
	State  string `json:"state"` // such as active+undersized+degraded
	Acting []int  `json:"acting"`
}

func (g group) is(states ...string) bool {
	return slices.ContainsFunc(strings.Split(g.State, "+"), func(state string) bool { return slices.Contains(states, state) })
}

func (g group) inactive() bool { return !g.is("active") }

// data works out which hosts each pool needs.
func (a *answers) data() (data proxmox.CephData, err error) {
	switch {
	case a.osdMap.Epoch == 0:
		return data, errors.New("'ceph osd dump' has no epoch")
	case len(a.hosts) > maxHosts:
		return data, fmt.Errorf("it has OSDs on more than %d hosts", maxHosts)
	}

	if a.hostOf, err = a.runningOSDs(&data); err != nil {
		return data, err
	}

	groups := map[string][]group{} // by the id of the pool
	for _, g := range a.groups.Stats {
		id, _, _ := strings.Cut(g.ID, ".")
		groups[id] = append(groups[id], g)
	}

	room := maxSets
	for _, settings := range a.osdMap.Pools {
		pool, err := settings.needs(groups[strconv.Itoa(settings.ID)], a.hostOf, a.tree.ancestors(settings.SiteType), room)
		if err != nil {
			return data, err
		}
		room -= len(pool.Fatal) + len(pool.Degraded)
		data.Pools = append(data.Pools, pool)
	}

	return data, nil
}

// runningOSDs fills in the hosts that have a running OSD, and returns the index of the host of each such OSD.
func (a *answers) runningOSDs(data *proxmox.CephData) (hostOf map[int]int, err error) {
	up := map[int]bool{}
	for _, osd := range a.osdMap.OSDs {
		if osd.Up == 1 {
			up[osd.OSD] = true
		}
	}

	hostOf = map[int]int{}
	for _, name := range slices.Sorted(maps.Keys(a.hosts)) {
		running := slices.DeleteFunc(slices.Clone(a.hosts[name]), func(id int) bool { return !up[id] })
		for _, id := range running {
			hostOf[id] = len(data.Hosts)
		}
		if len(running) > 0 {
			data.Hosts = append(data.Hosts, format.Plain(name))
		}
	}
	if len(hostOf) < len(up) {
		return nil, errors.New("'ceph node ls osd' lacks an OSD that is up")
	}

	return hostOf, nil
}

// needs returns the pool with its sets of hosts, of which there is room for some number. siteOf has the site of each OSD.
func (s poolSettings) needs(groups []group, hostOf, siteOf map[int]int, room int) (proxmox.CephPool, error) {
	pool := proxmox.CephPool{Name: format.Plain(s.Name), Stretched: s.stretched()}

	unreported := slices.ContainsFunc(groups, func(g group) bool { return g.is("unknown", "") })
	if unreported || s.MinSize < 1 || len(groups) < max(s.Groups, 1) {
		return pool, fmt.Errorf("the state of pool %s is unknown", pool.Name)
	}

	whole, degraded := hostSets{}, hostSets{}
	for _, g := range groups {
		// An erasure-coded group has a number that is no OSD in the place of a missing shard.
		var copies [maxHosts]int
		total := 0
		sites := map[int]uint64{} // the hosts with copies, by site
		for _, id := range g.Acting {
			if host, running := hostOf[id]; running && !g.is("down", "incomplete") {
				copies[host]++
				total++

				if s.stretched() && siteOf[id] == 0 {
					return pool, fmt.Errorf("the site of osd.%d is unknown", id)
				}
				sites[siteOf[id]] |= 1 << host
			}
		}

		sets := whole
		if total < s.Size {
			sets = degraded
		}
		if s.stretched() && s.Mandatory < 0 { // Ceph sets it only from the loss of a site until the end of its recovery.
			degraded[sites[s.Mandatory]] = true
		}

		fits := sets.add(0, copies[:], total-s.MinSize, room)
		if s.stretched() {
			fits = fits && sets.addSites(0, slices.Collect(maps.Values(sites)), len(sites)-s.Sites, room)
		}
		if !fits || len(whole)+len(degraded) > room {
			return pool, fmt.Errorf("pool %s spreads over too many hosts", pool.Name)
		}
	}

	pool.Fatal, pool.Degraded = whole.lists(), degraded.lists()

	return pool, nil
}

// hostSets are sets of hosts, in which each host is a bit.
type hostSets map[uint64]bool

// add adds each way to extend a set by later hosts that together have more copies than can be spared. It gives up, and
// returns false, when there are more sets than there is room for.
func (all hostSets) add(set uint64, copies []int, spare, room int) bool {
	if spare < 0 {
		all[set] = true
		return len(all) <= room
	}

	left := 0
	for host := len(copies) - 1; host >= bits.Len64(set); host-- {
		left += copies[host]
		if copies[host] > 0 && left > spare && !all.add(set|1<<host, copies, spare-copies[host], room) {
			return false
		}
	}

	return true
}

// lists returns the sets as lists of indexes, in a fixed order.
func (all hostSets) lists() (lists [][]int) {
	for _, set := range slices.Sorted(maps.Keys(all)) {
		hosts := []int{}
		for ; set != 0; set &= set - 1 {
			hosts = append(hosts, bits.TrailingZeros64(set))
		}
		lists = append(lists, hosts)
	}

	return lists
}
