package corosync

// These command lines change three timers of the Corosync on one node while it runs, and undo that. They need neither
// a ring nor /etc/pve. The ring then bears heavy loss: it sends a lost token and a lost message again at once, and waits
// for a link that knet has taken down. docs/figures.md has their trials.
const (
	RelieveRing = "corosync-cmapctl -s totem.token_retransmit u32 100; corosync-cmapctl -s totem.token u32 10000; " +
		"corosync-cmapctl -s totem.miss_count_const u32 1"
	EndRelief = "corosync-cmapctl -d totem.miss_count_const; corosync-cmapctl -d totem.token_retransmit; corosync-cmapctl -d totem.token"
)
