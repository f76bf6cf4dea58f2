package lint

// The codes of the rules whose fixes help a cluster most.
const (
	CodeTwoNodes            = "two-nodes"
	CodeEvenSplit           = "even-split"
	CodeSiteDecides         = "site-decides"
	CodeLinksOnePort        = "links-one-port"
	CodeLinksOneNetwork     = "links-one-network"
	CodeDeviceOdd           = "qdevice-odd"
	CodeDeviceInside        = "qdevice-inside"
	CodeDeviceNear          = "qdevice-near"
	CodeCorosyncVersion     = "corosync-version"
	CodeProxmoxVersion      = "proxmox-version"
	CodeFailoverLate        = "failover-late"
	CodeTokenShort          = "token-short"
	CodeBondLACPSlow        = "bond-lacp-slow"
	CodeSharedWithMigration = "shared-with-migration"
	CodeSharedWithGuests    = "shared-with-guests"
)
