package corosync

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Diversion moves Corosync's traffic between one node and its peers from a lossy link to a backup link. It needs neither
// a working ring nor a write to /etc/pve.
//
// A running Corosync cannot be told to do that. It reads knet_link_priority and the ping timers only in a reload
// (exec/totemconfig.c, get_interface_params), and the request for a reload travels around the ring. So the Diversion is a
// firewall rule that drops Corosync's incoming packets on the lossy link. knet then gets no answers to its pings at either
// end, and takes that link down. Other traffic on the same interface still passes.
//
// The rule drops the packets of a peer only while that peer is heard on the backup link. Without this condition, a later
// failure of the backup link would partition the cluster, even after the lossy link has been repaired.
type Diversion struct {
	From, To DivertedLink

	// BackupTimers are knet's timers on the link To.
	BackupTimers totem.LinkTimeouts
}

// DivertedLink is one of the two links of a Diversion.
type DivertedLink struct {
	Number int
	Port   uint16
	Peers  []PeerAddress
}

// PeerAddress is the address of a node on a link.
type PeerAddress struct {
	Node uint32
	Addr netip.Addr
}

// Command returns the line for a root shell that sets up the Diversion on a node. Running it twice does no harm.
func (d Diversion) Command() string {
	// The chain comes after the filters of a firewall, so a packet that these reject does not count as heard.
	const rules = "nft 'table inet %s { set heard { type mark; flags dynamic, timeout; timeout %dms; }; chain in { type filter hook input priority 200; " +
		"%s update @heard { mark }; %s mark @heard drop; }; }'"

	// A healthy link carries a ping and a pong in each interval.
	silence := max(2*d.BackupTimers.EffectiveInterval, time.Second)

	return fmt.Sprintf(rules, diversionTable(d.From.Number), silence.Milliseconds(), d.To.markSender(), d.From.markSender())
}

// EndDiversion returns the line for a root shell that lets Corosync use a link again. A reboot does so, too.
func EndDiversion(link int) string { return "nft delete table inet " + diversionTable(link) }

func diversionTable(link int) string { return fmt.Sprintf("quorumwatch_link%d", link) }

// markSender returns the part of a rule that selects Corosync's packets on the link, and marks each with the id of its sender.
func (l DivertedLink) markSender() string {
	family := "ip"

	senders := make([]string, len(l.Peers))
	for k, p := range l.Peers {
		if p.Addr.Unmap().Is6() { // Corosync demands the same family for all addresses of a link.
			family = "ip6"
		}
		senders[k] = fmt.Sprintf("%s : %d", p.Addr.Unmap().WithZone(""), p.Node)
	}

	return fmt.Sprintf("udp dport %d mark set %s saddr map { %s }", l.Port, family, strings.Join(senders, ", "))
}
