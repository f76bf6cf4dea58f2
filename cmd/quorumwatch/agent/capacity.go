package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"net/netip"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

const (
	// inventoryFor is how long the inventory of a running node counts after its agent has last confirmed it.
	inventoryFor = time.Minute

	// restPerGuest is how long reserves are kept for each guest of the cluster, unless a node comes or goes. Those of 5,000
	// guests take half a second of CPU time.
	restPerGuest = 40 * time.Millisecond
)

// capacity joins what /etc/pve says about guests and nodes with the inventories of all nodes, and computes the reserves.
// That is a task of its own, because it takes long with many guests. It works only when the judge has news for it.
type capacity struct {
	log  zerolog.Logger
	wake signal

	job      atomic.Pointer[capacityJob]
	newest   atomic.Pointer[capacityResult]
	document atomic.Pointer[[]byte] // It is this node's inventory for the others.

	// Only the judge's goroutine uses these.
	exchange mesh.Exchange
	sent     capacityNews

	// Only the task uses these.
	parsed     map[uint32]parsedInventory // The key is the node.
	reserves   []checker.Reserve
	reservesAt time.Time
	nodes      []placement.Node // The reserves are those of these nodes and storages.
	storages   []placement.SharedStorage
}

// capacityNews has what must change for a new capacityJob.
type capacityNews struct {
	placedAt  time.Time
	inventory *proxmox.Inventory
	documents int
	servers   *map[string]placement.Sighting
	next      *checker.NextFailure // It is the first one. Reports share the list until it changes.
}

// capacityJob is the input of the task.
type capacityJob struct {
	report    *checker.Report
	pve       proxmox.Snapshot // as it was read
	own       *proxmox.Inventory
	documents map[uint32]mesh.Document

	// These show where the servers are.
	plan         *plan
	addresses    nodeAddresses
	servers      map[string]placement.Sighting
	storageSites map[string]string
	deviceSite   string
}

// capacityResult is its output.
type capacityResult struct {
	demands  []placement.Demand
	offers   []placement.Offer
	storages []placement.SharedStorage
	device   placement.Whereabouts // of the QDevice's server

	warnings []corosync.Problem
	reserves []checker.Reserve
	failing  []checker.FailingReplication
}

// applyTo returns a copy of c that has the result.
func (r *capacityResult) applyTo(c *proxmox.Placement) *proxmox.Placement {
	out := *c
	out.Demands, out.Offers, out.Storages = r.demands, r.offers, r.storages

	switch hosts := r.device.Hosts; {
	case r.device.Beyond:
		out.DeviceBeyond = &r.device
	case len(hosts) == 0: // The cluster has no QDevice.
	case hosts[0].Guest != "":
		out.DeviceGuest = hosts[0].Guest
	default:
		out.DeviceNode = hosts[0].Node
	}

	return &out
}

// parsedInventory is a peer's document with its content, which is nil if it is invalid.
type parsedInventory struct {
	data      []byte
	inventory *proxmox.Inventory
	addresses []netip.Addr
}

// complete adds the newest result to the input of the judge.
func (c *capacity) complete(in *checker.Input) {
	if result := c.newest.Load(); result != nil && in.Proxmox.Placement != nil {
		in.Proxmox.Placement = result.applyTo(in.Proxmox.Placement)
		in.Reserves, in.FailingReplications = result.reserves, result.failing
		in.Warnings = append(slices.Clip(in.Warnings), result.warnings...)
	}
}

// feedCapacity gives the task a job if a source has changed. pve is the Snapshot that the Report was made from.
func (j *judgeTask) feedCapacity(rep *checker.Report, pve *proxmox.Snapshot) {
	c := j.capacity

	news := capacityNews{placedAt: pve.PlacedAt, inventory: pve.Inventory, documents: c.exchange.Changes, servers: j.servers.newest.Load()}
	if s := rep.Standing; s != nil && len(s.Next) > 0 {
		news.next = &s.Next[0]
	}
	if news == c.sent {
		return
	}
	c.sent = news

	job := &capacityJob{report: rep, pve: *pve, documents: c.exchange.Documents()}
	if pve.Inventory != nil {
		job.own = pve.Inventory.WithAddresses(j.addresses.Latest(), pve.Migration.Network)
	}
	job.plan, job.addresses = j.merged.plan, addressesToTell(j.addresses.Latest())
	job.servers, job.storageSites = valueOf(&j.servers.newest), j.planner.Settings().StorageSites
	job.deviceSite = j.planner.Settings().DeviceSite

	c.job.Store(job)
	c.wake.raise()
}

func (c *capacity) run(ctx context.Context, liveness *liveness) error {
	for {
		liveness.idle()
		select {
		case <-ctx.Done():
			return nil
		case <-c.wake:
		}

		liveness.busy()
		c.work(c.job.Load())
	}
}

func (c *capacity) work(job *capacityJob) {
	c.document.Store(new(documentOf(job.own, job.addresses)))
	if job.pve.Placement == nil {
		c.newest.Store(nil)
		return
	}

	inventories := c.inventories(job)
	joined := proxmox.WithInventories(job.pve.Placement, inventories)
	result := &capacityResult{demands: joined.Demands, offers: joined.Offers}

	evidence := c.evidence(job, inventories)
	result.storages, result.warnings = joined.Locate(evidence), unknownStorages(job.storageSites, joined.Storages)
	if server := deviceServer(job.plan); server != "" {
		result.device = joined.LocateDevice(server, job.deviceSite, evidence)
	}

	result.failing = checker.FailingReplications(joined)

	// The Report's placement also knows which daemons of HA do not work.
	if r := job.report; r.Standing != nil && r.HA != nil && r.HA.Placement != nil {
		result.reserves = c.renewReserves(r, result.applyTo(r.HA.Placement))
	}

	c.newest.Store(result)
}

// renewReserves returns the reserves of the next failures in a Report. It computes them again if that is due.
func (c *capacity) renewReserves(r *checker.Report, placed *proxmox.Placement) []checker.Reserve {
	recent := r.At.Sub(c.reservesAt) < time.Duration(len(placed.Demands))*restPerGuest
	if !recent || len(c.reserves) == 0 || !slices.Equal(c.nodes, placed.Nodes) || !reflect.DeepEqual(c.storages, placed.Storages) {
		c.reserves, c.reservesAt = checker.Reserves(r.Standing.Next, placed), r.At
		c.nodes, c.storages = placed.Nodes, placed.Storages
	}

	return c.reserves
}

// documentOf returns an inventory with the node's addresses as the other nodes get it, or nil. The states of the replicas
// are left out if there are too many.
func documentOf(inv *proxmox.Inventory, addresses nodeAddresses) []byte {
	if inv == nil {
		return nil
	}

	shorter := *inv
	shorter.Replicas = nil

	for _, v := range []*proxmox.Inventory{inv, &shorter} {
		document := struct {
			*proxmox.Inventory
			nodeAddresses
		}{v, addresses}
		if data, err := json.Marshal(document); err == nil && len(data) <= mesh.MaxDocument {
			return data
		}
	}

	return nil
}

// inventories returns those that still hold, by the name of their node. That of a node that has gone stays, because the
// guests that it had start from its replicas.
func (c *capacity) inventories(job *capacityJob) map[string]*proxmox.Inventory {
	all := map[string]*proxmox.Inventory{job.pve.View: job.own}

	for _, n := range job.pve.Nodes {
		document, told := job.documents[n.ID]
		if !told || n.Online == proxmox.Yes && job.report.At.Sub(document.Confirmed) > inventoryFor {
			continue
		}

		if !bytes.Equal(c.parsed[n.ID].data, document.Data) {
			inv, err := proxmox.ParseInventory(document.Data)
			if err != nil {
				c.log.Debug().Err(err).Str("node", n.Name).Msg("inventory dropped")
			}
			c.parsed[n.ID] = parsedInventory{document.Data, inv, parseAddresses(document.Data)}
		}
		all[n.Name] = c.parsed[n.ID].inventory
	}

	return all
}
