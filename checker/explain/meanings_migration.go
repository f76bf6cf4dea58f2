package explain

import "github.com/quorumwatch/quorumwatch/corosync/logs"

// migrators are the programs that log why a migration fails: its task, and HA's worker before that task begins.
const migrators = taskProgram + " pve-ha-lrm"

// migrationMeanings are from qemu-server, pve-container, pve-guest-common, pve-storage, pvecm, QEMU and ssh. One failure
// brings others, so a row stands above those that follow from it.
var migrationMeanings = []meaning{
	{taskProgram, logs.Routine, "a volume gets another name on the target", "", "*already exists - importing with a different name"},

	{migrators, remark, "a node has no address in the migration network",
		"restore its interface in that network (ip address), or change 'migration' in /etc/pve/datacenter.cfg; until then no guest can move there",
		"*could not get migration ip: no IP address"},
	{migrators, remark, "the target has more than one address in the migration network, and a migration needs exactly one",
		"move the other address to another network, or narrow 'migration' in /etc/pve/datacenter.cfg",
		"*could not get migration ip: multiple"},
	{migrators, remark, "ssh does not accept the host key of the target",
		"check that the key has changed for a good reason; then remove the old one as the log shows, and run pvecm updatecerts on both nodes", `
		*Host key for * has changed
		*REMOTE HOST IDENTIFICATION HAS CHANGED
		*Host key verification failed`},
	{migrators, remark, "ssh cannot read the private key of root on the source",
		"check it there with ssh-keygen -y -f /root/.ssh/id_rsa; move a broken id_rsa and id_rsa.pub away, and then run pvecm updatecerts",
		"*Load key \"*\": \n*UNPROTECTED PRIVATE KEY FILE"},
	{migrators, remark, "the target does not accept the ssh key of root",
		"run pvecm updatecerts on both nodes, and check that sshd on the target lets root log in with a key", "*Permission denied (publickey"},
	{migrators, remark, "ssh does not reach the target", "check that the target runs sshd, and that its address and port 22 can be reached", "*ssh: connect to host"},
	{migrators, remark, "a node had no quorum, so /etc/pve was read-only", "restore quorum (pvecm status), and migrate again",
		"*cluster not ready - no quorum\n*: no quorum!"},

	{migrators, remark, "the target runs an older QEMU or Proxmox VE than the VM needs", "upgrade the target, and migrate again", `
		*is too old to run machine type
		*target node * is too old
		*target node too old
		*Remote tunnel endpoint`},
	{migrators, remark, "the target runs an older Proxmox VE, which would drop the identity of the guest",
		"upgrade the target first, and migrate again; until then, maintenance mode cannot move this guest there either",
		"*keeping the guest identity requires"},
	{migrators, remark, "the CPU of the target lacks features that the VM's CPU type has",
		"choose another target, or give the VM a CPU type that both nodes support and restart it", "*doesn't support requested features"},
	{migrators, remark, "the target has fewer CPUs than the VM", "choose another target, or give the VM fewer cores and restart it", "*vcpus allowed per VM"},
	{migrators, remark, "the target cannot use KVM", "enable virtualization in the firmware of the target", "*KVM virtualisation configured, but not available"},
	{migrators, remark, "the target has too little free memory", "free memory on the target, or choose another one", "*cannot set up guest memory"},
	{migrators, remark, "the target lacks a bridge of the guest", "create that bridge on the target, or connect the guest to one that both nodes have",
		"*bridge '*' does not exist"},

	{migrators, remark, "a storage of the guest is not configured for that node, or not for this content",
		"allow the node and the content in /etc/pve/storage.cfg, or name another storage for the target", `
		*storage '*' is not available on node
		*storage '*' is disabled
		*storage '*' does not exist
		*content type '*' is not available on storage`},
	{migrators, remark, "a storage of the guest is not active on a node", "see which one (pvesm status on both nodes), and repair it", `
		*storage '*' is not online
		*could not activate storage
		*unable to activate storage
		*no such volume group`},
	{migrators, remark, "the ZFS dataset on the target is encrypted, and its key is not loaded", "run zfs load-key there, and migrate again",
		"*key must be loaded"},
	{migrators, remark, "the target cannot activate a logical volume of the guest, most likely because an old mapping of it is left there",
		"find that mapping on the target (dmsetup ls), and remove it if nothing uses it; the guest still runs on the source", "*can't activate LV"},
	{migrators, remark, "a storage is full", "free space on the target (pvesm status), or name another storage for it", `
		*No space left on device
		*out of space
		*has insufficient free space`},
	{migrators, remark, "the target already has a volume with the same name as one of the guest's",
		"see whether an earlier migration has left it (pvesm list STORAGE), and remove it only if no guest uses it", "*volume * already exists\n*file '*' already exists"},
	{migrators, remark, "a volume of the guest is missing", "check that the storage has it (pvesm list STORAGE), and that a storage marked as shared really is",
		"*volume '*' does not exist\n*no such logical volume"},
	{migrators, remark, "the VM has a CD-ROM image on a local storage", "remove the image from the drive, and migrate again", "*local cdrom image"},
	{migrators, remark, "a local disk has snapshots that cannot move with it", "delete the snapshots, or move the disk to a shared storage",
		"*non-migratable snapshot exists\n*non-replicated snapshot exists"},
	{migrators, remark, "a local disk is a linked clone, or has one", "make a full clone, or move the disks to a shared storage",
		"*clone of '\n*referenced by linked clone"},
	{migrators, remark, "the guest uses a device or a folder of its node", "remove it from the guest, or use a mapping that the target has, too", `
		*uses local devices
		*mapped devices
		*local file/device
		*cannot migrate local * mount point`},
	{migrators, remark, "a disk cannot be copied between these types of storage", "move the disk to another storage first", `
		*cannot migrate from storage type
		*no matching import/export format
		*storage type '*' not supported`},
	{migrators, remark, "the VM has local disks, and the command did not ask to copy them", "add --with-local-disks", "*without with-local-disks option"},
	{migrators, remark, "a local disk cannot move", "see in that line why, and detach the disk or move it to a shared storage", "*can't migrate local disk '\n*can't migrate local volume '"},
	{migrators, remark, "the VM is replicated, but not to the target", "migrate to a node that has its replica, or add a replication job for the target",
		"*Cannot live-migrate replicated VM"},
	{taskProgram, remark, "an HA rule does not allow the guest on the target", "choose another target, or change the rule (ha-manager rules config)",
		"*in negative affinity with\ncannot * resource '*' to node"},

	{migrators, remark, "another task has locked the guest", "wait for that task; if none runs, use qm unlock or pct unlock", "*is locked (\n*can't lock file"},
	{migrators, remark, "the guest runs, and the command was for a stopped one", "add --online for a VM, or --restart for a container", `
		*can't migrate running VM without --online
		*running container can only be migrated in restart mode
		*lxc live migration is currently not implemented`},
	{migrators, remark, "somebody stopped the task", "migrate again; if it made no progress, lower the load of the guest or raise the bandwidth limit",
		"*interrupted by signal\n*received interrupt"},

	{taskProgram, remark, "ssh from the source to the target fails", "try it on the source: ssh root@ADDRESS /bin/true", `
		*Can't connect to destination address
		*can't open tunnel`},
	{taskProgram, remark, "a local disk could not be copied", "read the lines above that one, and check the storages of both nodes (pvesm status)", `
		*storage migration for * failed
		*block job (*) error
		*mirroring error`},
	{taskProgram, remark, "the VM did not resume on the target, and may be stopped now",
		"see on the target whether it runs (qm status), and start it if not; the journal there shows why QEMU exited", "*ERR: resume failed\n*qm resume * failed"},
	{taskProgram, remark, "the source could not release a volume afterwards",
		"the guest runs on the target. Before it returns, find on the source what still holds that volume (dmsetup ls, lsof)", "*volume deactivation failed"},
	{taskProgram, remark, "the transfer of the VM's memory was aborted",
		"read the journal of the target for that time: it shows whether QEMU exited there. If not, run 'quorumwatch preflight migrate'", `
		*migration status error
		*too many query migrate failures`},
}
