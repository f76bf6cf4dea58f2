package pmxcfs

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

type storage struct {
	kind   string
	shared bool
	nodes  []string // nil: all

	// content is nil if storage.cfg leaves it to the plug-in.
	content []string

	// thin says that any volume takes only the space that is in use. Those of containers on ZFS always do.
	thin bool

	// limit is as in placement.Volume.
	limit int64

	servers []string
	base    string // the storage that has the device of a volume group
}

// serverKeys name the servers of a storage: of NFS, CIFS and PBS; the second one of GlusterFS; of the three plug-ins for
// iSCSI; of NVMe over Fabrics; and the monitors of an external Ceph.
var serverKeys = []string{"server", "server2", "portal", "portals", "monhost"}

func parseStorage(s section) storage {
	found := storage{kind: s.Kind, shared: isOn(s.Keys["shared"]) || slices.Contains(sharedKinds, s.Kind)}
	found.base, _, _ = strings.Cut(s.Keys["base"], ":")

	if nodes := s.Keys["nodes"]; nodes != "" {
		found.nodes = splitList(nodes)
	}
	if content := s.Keys["content"]; content != "" {
		found.content = splitList(content)
	}
	if isOn(s.Keys["disable"]) {
		found.nodes = []string{}
	}

	switch s.Kind {
	case "lvmthin":
		found.thin = true
	case "zfspool":
		found.thin = isOn(s.Keys["sparse"])
	case "dir", "btrfs":
		found.thin = !slices.Contains([]string{"falloc", "full"}, s.Keys["preallocation"])
	}

	// It takes the place of the limit in datacenter.cfg, even if it is 0 (PVE/Storage.pm get_bandwidth_limit).
	if limit, set := migrationLimit(s.Keys["bwlimit"]); set {
		found.limit = cmp.Or(limit, placement.NoLimit)
	}

	for _, key := range serverKeys {
		for _, server := range splitList(s.Keys[key]) {
			host, _, _ := net.SplitHostPort(server) // It is empty if there is no port.
			found.servers = append(found.servers, cmp.Or(host, strings.Trim(server, "[]")))
		}
	}

	return found
}

// sharedKinds are shared without saying so (PVE/Storage/Plugin.pm SHARED_STORAGE).
var sharedKinds = []string{"iscsi", "nfs", "cifs", "rbd", "cephfs", "iscsidirect", "glusterfs", "zfs", "drbd", "pbs", "nvmeof"}

// defined reports whether storage.cfg has the storage.
func (s storage) defined() bool { return s.kind != "" }

// unshared reports whether a storage is defined, and not as a shared one.
func (s storage) unshared() bool { return s.defined() && !s.shared }

// foreign reports whether it is unknown if all nodes share a storage: it is not defined, or it is of another maker's
// plug-in, which may count as shared without saying so.
func (s storage) foreign() bool {
	return !s.shared && !slices.Contains(copiedKinds, s.kind)
}

// refuses reports whether storage.cfg forbids a guest's volume on the storage. The contents vm-vol and ct-vol are
// narrower forms of images and rootdir (PVE/Storage/Common.pm content_allows).
func (s storage) refuses(kind proxmox.GuestKind, v volume) bool {
	allowing := []string{"images", "vm-vol"}
	switch {
	case kind == proxmox.Container:
		allowing = []string{"rootdir", "ct-vol"}
	case strings.HasPrefix(v.name, "iso/"):
		allowing = []string{"iso"}
	}

	return s.content != nil && !slices.ContainsFunc(allowing, func(content string) bool { return slices.Contains(s.content, content) })
}

// sharedStorages returns the shared storages, ascending by name.
func (o *offers) sharedStorages() (all []placement.SharedStorage) {
	for _, name := range slices.Sorted(maps.Keys(o.storages)) {
		if s := o.storages[name]; s.shared {
			all = append(all, placement.SharedStorage{Name: name, Kind: s.kind, Servers: slices.Concat(s.servers, o.storages[s.base].servers)})
		}
	}

	return all
}
