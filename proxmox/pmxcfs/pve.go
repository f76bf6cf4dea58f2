package pmxcfs

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// pass reads /etc/pve once into a Snapshot.
type pass struct {
	dir fs.FS
	proxmox.Snapshot

	// behind says that the time did not suffice for all configurations of guests.
	behind bool
}

// pveDir is /etc/pve, below the root directory.
const pveDir = "etc/pve"

// readPVE reads all files below /etc/pve that are due.
func (r *Reader) readPVE(now time.Time) proxmox.Snapshot {
	p := pass{dir: r.host, At: now}
	if !p.readMembers() {
		return p.Snapshot
	}
	p.readConf()
	p.readHA(&r.manager)
	if now.Sub(r.lists.At) >= listsEvery || r.lists.View != p.View || r.lists.behind {
		monitors := r.lists.CephMonitors
		r.lists = pass{dir: r.host, At: now, View: p.View}
		reported := r.lists.readGuests(r.guests)
		r.lists.readCeph(monitors)

		var settings *proxmox.Placement
		if text, ok := r.lists.file(proxmox.PartConf, pveDir+"/datacenter.cfg"); ok {
			r.lists.Locations = r.lists.readLocations(p.Nodes, string(text))
			r.lists.Migration = parseMigration(string(text))
			settings = parseHASettings(string(text))
		}
		r.lists.readPlacement(&p.Snapshot, r.guests, &reported, settings)
	}
	p.Guests, p.Migration = slices.Clone(r.lists.Guests), r.lists.Migration
	p.GuestGroups, p.Reported = r.lists.GuestGroups, r.lists.Reported
	if p.Known(proxmox.PartRules) {
		p.Placement = r.manager.requests.applyTo(r.lists.Placement)
		p.PlacedAt = r.lists.At
	}
	p.CephMonitors, p.Locations = r.lists.CephMonitors, r.lists.Locations
	p.Faults = append(p.Faults, r.lists.Faults...)
	p.Unclear = append(p.Unclear, r.lists.Unclear...)
	for _, part := range []proxmox.Part{proxmox.PartGuests, proxmox.PartRunning} {
		p.Origins[part] = r.lists.Origins[part]
	}
	p.Settle()
	p.Views = []proxmox.View{{Source: proxmox.FromFiles, Node: p.View, Quorate: p.Quorate}}
	return p.Snapshot
}

// markRead sets the origin of parts that were read.
func (p *pass) markRead(parts ...proxmox.Part) {
	for _, part := range parts {
		p.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: p.At, View: p.View}
	}
}

// unclear notes that a file leaves a topic open.
func (p *pass) unclear(topic proxmox.Topic, text string) {
	if m := (proxmox.Missing{Topic: topic, Text: text}); !slices.Contains(p.Unclear, m) {
		p.Unclear = append(p.Unclear, m)
	}
}

// file reads a file of a part. It returns no data and true if the file does not exist, and adds a Fault for other errors.
func (p *pass) file(part proxmox.Part, name string) (data []byte, ok bool) {
	data, err := readFile(p.dir, name)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return data, true
	}
	p.Faults = append(p.Faults, faultOf(part, name, err))
	return nil, false
}

// readConf reads digest and version of corosync.conf; package corosync reads the rest.
func (p *pass) readConf() {
	data, ok := p.file(proxmox.PartConf, pveDir+"/corosync.conf")
	if !ok {
		return
	}
	p.markRead(proxmox.PartConf)
	if len(data) > 0 {
		digest := sha1.Sum(data)
		p.Conf = proxmox.Conf{Digest: hex.EncodeToString(digest[:]), Version: configVersion(string(data))}
	}
}

// configVersion returns totem.config_version, or 0 without a valid one.
func configVersion(text string) uint64 {
	for line := range strings.Lines(text) {
		key, value, ok := strings.Cut(line, ":")
		if ok && strings.TrimSpace(key) == "config_version" {
			n, err := strconv.ParseUint(strings.TrimSpace(value), 10, 64)
			if err != nil {
				return 0
			}
			return n
		}
	}
	return 0
}
