package proxmox

import (
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Inventory is what only a node itself can read about its offer and its guests. Agents send each other its JSON, so a
// later version may only add fields.
type Inventory struct {
	Host placement.Host `json:"host"`

	// Cache is the size of ZFS's cache, roughly, and MinCache the size below which it does not shrink.
	Cache    int64 `json:"cache,omitempty"`
	MinCache int64 `json:"min_cache,omitempty"`

	// QEMUs has the versions of QEMU as far back as the log of dpkg goes, the oldest first.
	QEMUs []Installation `json:"qemus,omitempty"`

	// Replicas has the replication jobs of the node's guests that have run.
	Replicas []ReplicaState `json:"replicas,omitempty"`
}

// ParseInventory parses the JSON of an Inventory. Its texts are safe for terminals.
func ParseInventory(data []byte) (*Inventory, error) {
	var inv Inventory
	if err := json.Unmarshal(data, &inv); err != nil {
		return nil, err
	}

	h := &inv.Host
	texts := slices.Concat([]string{h.Arch, h.Vendor, h.QEMU, h.QEMUServer, h.Manager, h.HAManager, h.Container}, []string(h.Flags), h.Bridges)
	for _, q := range inv.QEMUs {
		texts = append(texts, q.Version)
	}
	for _, a := range h.Addresses {
		texts = append(texts, a.Zone())
	}
	if strings.ContainsFunc(strings.Join(texts, ""), unicode.IsControl) {
		return nil, errors.New("a text has a control character")
	}

	slices.Sort(h.Flags)
	slices.Sort(h.Bridges)

	return &inv, nil
}

// WithAddresses returns a copy that has those of the node's addresses that are in the migration network.
func (inv *Inventory) WithAddresses(all []netip.Addr, network netip.Prefix) *Inventory {
	out := *inv
	if len(all) > 0 && network.IsValid() {
		out.Host.Network = network
		out.Host.Addresses = slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool { return !network.Contains(a) })
	}

	return &out
}

// WithInventories returns a copy of c that also has what the inventories say. These are by the name of their node.
func WithInventories(c *Placement, inventories map[string]*Inventory) *Placement {
	out := *c
	out.Offers, out.Demands = slices.Clone(c.Offers), slices.Clone(c.Demands)

	for i := range out.Offers {
		if inv := inventories[out.Offers[i].Node]; inv != nil {
			inv.completeOffer(&out.Offers[i])
		}
	}

	homes := make(map[string]*Inventory, len(c.Demands))
	for _, group := range c.Guests {
		for _, id := range group.IDs {
			homes[id] = inventories[group.Node]
		}
	}
	for i := range out.Demands {
		if inv := homes[out.Demands[i].ID]; inv != nil {
			inv.completeDemand(&out.Demands[i])
		}
	}

	return &out
}

func (inv *Inventory) completeOffer(o *placement.Offer) {
	o.Host = &inv.Host
	if o.Memory == nil {
		return
	}

	memory := *o.Memory
	if memory.Cache == 0 { // Proxmox VE 8 does not report it.
		memory.Cache = min(max(inv.Cache, 0), memory.Total)
	}
	memory.Cache -= min(max(inv.MinCache, 0), memory.Cache)
	o.Memory = &memory
}

// completeDemand adds to a guest of the node what its inventory says.
func (inv *Inventory) completeDemand(d *placement.Demand) {
	kind, number, _ := strings.Cut(d.ID, ":")

	for _, q := range inv.QEMUs {
		if kind == "vm" && d.Started.Unix() > q.Since {
			d.QEMU = q.Version
		}
	}

	id, _ := strconv.Atoi(number) // No guest has the number 0.
	d.Replicas = slices.Clone(d.Replicas)

	for i, r := range d.Replicas {
		k := slices.IndexFunc(inv.Replicas, func(s ReplicaState) bool { return s.Guest == id && s.Node == r.Node })
		if k < 0 || r.Removed {
			continue
		}

		state := inv.Replicas[k]
		d.Replicas[i].Known, d.Replicas[i].Failures = true, int(state.Failures)
		if state.Synced > 0 {
			d.Replicas[i].Synced = time.Unix(int64(state.Synced), 0)
		}

		// Most changes of a configuration add no disk, and a job that works soon ends the doubt.
		if disk := d.NewestDisk; state.Synced > 0 && disk.At.Unix() > int64(state.Synced) {
			d.Replicas[i].Lacks, d.Replicas[i].MayLack = disk.Seen, !disk.Seen && state.Failures > 0
		}
	}
}
