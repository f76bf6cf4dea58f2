package placement

// SharedStorage is a storage that storage.cfg gives to several nodes.
type SharedStorage struct {
	Name string `json:"name"`

	// Kind is its plug-in, such as nfs, rbd or lvm.
	Kind string `json:"kind"`

	// Servers has the addresses or host names of its servers, without ports. LVM has those of the storage below it. It is
	// empty if storage.cfg names none: for the cluster's own Ceph, a directory that somebody else mounts, or Fibre Channel.
	// Only root may read storage.cfg, so the Servers do not leave the agent.
	Servers []string `json:"-"`

	Whereabouts
}
