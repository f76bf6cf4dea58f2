package measure

import (
	"net/netip"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// FirstPath is a path as the first release stored it, in soak files and in answers of check.
type FirstPath struct {
	Peer   string     `json:"peer"`
	Node   uint32     `json:"nodeid"`
	Link   int        `json:"link"`
	Remote netip.Addr `json:"remote"`
	firstFigures

	FullSize     int    `json:"full_size"` // UDP payload
	FullSent     uint64 `json:"full_sent"`
	FullReceived uint64 `json:"full_received"`
}

// firstFigures are those of the small probes.
type firstFigures struct {
	Received  uint64         `json:"received"`
	Lost      uint64         `json:"lost"`
	LostThere uint64         `json:"lost_forward"`
	LostBack  uint64         `json:"lost_backward"`
	Burst     int            `json:"longest_burst"`
	Gap       format.Seconds `json:"worst_gap"`
	P50       format.Seconds `json:"rtt_p50"`
	P99       format.Seconds `json:"rtt_p99"`
	P999      format.Seconds `json:"rtt_p999"`
	Max       format.Seconds `json:"rtt_max"`
}

// Path converts the path to today's form.
func (p FirstPath) Path() whatif.Path {
	path := whatif.Path{Peer: p.Peer, Node: p.Node, Link: p.Link,
		Sent: p.Received + p.Lost, Received: p.Received, LostThere: p.LostThere, LostBack: p.LostBack,
		Burst: p.Burst, Gap: p.Gap, P50: p.P50, P99: p.P99, P999: p.P999, Max: p.Max,
	}

	if p.FullSize > 0 {
		path.Full = &whatif.Probes{Sent: max(p.FullSent, p.FullReceived), Received: p.FullReceived}
		path.FullBytes = p.FullSize + size.Headers(p.Remote)
	}
	return path
}
