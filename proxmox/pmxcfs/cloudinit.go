package pmxcfs

import (
	"io/fs"
	"regexp"
	"slices"
	"time"
)

// This file finds the cloud-init drives on this node. The agent's unit hides /dev, so it reads what LVM and ZFS publish.

// volumesEvery is how often they are listed. ZFS has a file for each volume.
const volumesEvery = time.Minute

// listedKinds has the keys of placement.Host.CloudInits, by the kind of storage.
var listedKinds = map[string]string{"lvm": "lvm", "lvmthin": "lvm", "zfspool": "zfs"}

// volumeLists has the files for each of these keys: LVM's copy of the metadata of each group, and ZFS's statistics of each dataset.
var volumeLists = map[string]string{"lvm": "etc/lvm/backup/*", "zfs": "proc/spl/kstat/zfs/*/objset-*"}

// cloudInitEntry captures the guest in a line such as "vm-100-cloudinit {" or "dataset_name 7 rpool/data/vm-100-cloudinit".
var cloudInitEntry = regexp.MustCompile(`(?m)^(?:\s*|dataset_name .*/)vm-(\d+)-cloudinit(?: \{)?$`)

// readCloudInits returns the guests for each kind of storage whose files can all be read.
func readCloudInits(host fs.FS) map[string][]int {
	all := map[string][]int{}
	for kind, pattern := range volumeLists {
		names, _ := fs.Glob(host, pattern) // The patterns are valid.
		if guests, ok := cloudInitsIn(host, names); ok {
			all[kind] = guests
		}
	}

	return all
}

func cloudInitsIn(host fs.FS, names []string) (guests []int, ok bool) {
	guests = []int{}
	for _, name := range names {
		data, err := readFile(host, name)
		if err != nil {
			return nil, false
		}
		for _, match := range cloudInitEntry.FindAllSubmatch(data, -1) {
			guests = append(guests, int(wholeNumber(string(match[1]), 31)))
		}
	}
	slices.Sort(guests)

	return slices.Compact(guests), len(names) > 0
}
