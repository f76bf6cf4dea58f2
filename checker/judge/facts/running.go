package facts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

const (
	// askAfter is how long a node is silent before its management address is probed. Most gaps are over by then, and no page is due
	// yet.
	askAfter = 500 * time.Millisecond

	// answerLasts is how long an answer shows that a node runs. Its probes notice a reset sooner, unless they are stuck.
	answerLasts = 5 * time.Second
)

// Unheard returns the peers of which the last Step could not tell whether they are off or cut off.
func (s *State) Unheard() (nodes []uint32) {
	for k := range s.Peers {
		if p := &s.Peers[k]; p.reachability == CutOff || (p.reachability == Silent && p.Gaps.Open >= askAfter) {
			nodes = append(nodes, p.Node)
		}
	}

	return nodes
}

// RunsCutOff reports whether a peer is silent on all links, but answers at its management address. A refusal is no
// answer: routers and firewalls send one in the name of any host, that of Proxmox VE even as a TCP reset.
func RunsCutOff(f *Facts, node uint32) bool {
	p, path := f.Peer(node), f.In.Management[node]
	if p == nil || (p.Reachability != Silent && p.Reachability != CutOff) {
		return false
	}

	return path.State == tcpprobe.Open && path.Answered.After(p.Since) && f.Within(path.Answered, answerLasts)
}
