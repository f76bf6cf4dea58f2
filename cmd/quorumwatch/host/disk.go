package host

// SystemDisk is a folder on the file system that has the database of pmxcfs. The agent may not enter that database's own.
const SystemDisk = "/var/lib"

// Space is the size of a file system and its free space, in bytes.
type Space struct {
	Size    uint64
	Free    uint64 // as `df` shows it
	ForRoot uint64 // with the reserve

	// Pooled says that the file system shares its free space with others, as on ZFS. Its size then shrinks as they grow.
	Pooled bool
}
