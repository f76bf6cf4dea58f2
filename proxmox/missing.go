package proxmox

import (
	"slices"
	"time"
)

// Missing is something that an answer may need, and that was not read, is out of date, or was not understood.
type Missing struct {
	Topic Topic  `json:"topic"`
	Text  string `json:"text"` // a clause, such as "HA's status is out of date"

	// Pending says that the first reading has not ended yet.
	Pending bool `json:"pending,omitempty"`
}

// Topic is what cannot be told because something is Missing.
type Topic string

// The topics.
const (
	TopicHA        Topic = "ha"        // whether HA works, and is armed
	TopicGuests    Topic = "guests"    // which guests a node has
	TopicPlacement Topic = "placement" // where they can go, and what HA does with them
	TopicCeph      Topic = "ceph"      // whether the cluster has Ceph, and where its monitors are
)

// The ages from which a reading is out of date: three times the longest pause between two of them.
const (
	filesCurrentFor = 3 * StatusRound
	apiCurrentFor   = 90 * time.Second
)

// Missing returns what the Snapshot lacks at a time.
func (s *Snapshot) Missing(now time.Time) []Missing {
	if s.At.IsZero() {
		return []Missing{{Topic: TopicHA, Text: "the agent has not read Proxmox VE yet", Pending: true}}
	}

	var all []Missing
	need := func(topic Topic, name string, read Origin) {
		switch {
		case read.Source == "":
			all = append(all, Missing{Topic: topic, Text: name + " was not read"})
		case s.outdated(read, now):
			all = append(all, Missing{Topic: topic, Text: name + " is out of date"})
		}
	}

	need(TopicHA, "HA's status", s.Origins[PartHA])
	need(TopicGuests, "the list of guests", s.Origins[PartGuests])

	var placed Origin
	if s.Placement != nil {
		placed = Origin{Source: FromFiles, At: s.PlacedAt}
	}
	need(TopicPlacement, "the configuration of guests, storages and HA", placed)

	if !slices.ContainsFunc(s.Views, func(v View) bool { return v.Source == FromFiles }) {
		all = append(all, Missing{Topic: TopicCeph, Text: "ceph.conf was not read"})
	}

	return append(all, s.Unclear...)
}

// outdated reports whether a part is old, or was kept from an earlier reading. Quorum is never kept.
func (s *Snapshot) outdated(read Origin, now time.Time) bool {
	limit := filesCurrentFor
	if read.Source == FromAPI {
		limit = apiCurrentFor
	}

	return !s.Known(PartQuorum) || now.Sub(read.At) > limit
}

// The states that HA is known to write (HA/Manager.pm, HA/NodeStatus.pm and HA/LRM.pm, valid_states).
var (
	serviceStates = []string{
		"stopped", "request_stop", "request_start", "request_start_balance", "started", "fence", "recovery", "migrate", "relocate",
		"freeze", "error", "ignored",
	}
	nodeStates = []string{"", "online", LRMMaintenance, "unknown", "fence", "gone"}
	lrmStates  = []string{LRMActive, LRMMaintenance, lrmLostLock, lrmWaiting}
)

// mayRunOrNot has the states of HA that do not show whether a guest runs, and the word for such a guest.
var mayRunOrNot = map[string]string{"freeze": "frozen", "error": "failed"}

// noteUnclearStates adds what HA's status leaves open about the guests that it manages.
func (s *Snapshot) noteUnclearStates() {
	if len(s.Services) == 0 {
		return
	}

	for _, n := range s.Nodes {
		if lrm, _ := s.HA.LRM(n.Name); n.Online == Yes && !slices.Contains(lrmStates, lrm.State) {
			s.addUnclear(Missing{Topic: TopicHA, Text: "the status of an LRM was not read"})
		}
		if !slices.Contains(nodeStates, n.HAState) {
			s.addUnclear(Missing{Topic: TopicPlacement, Text: "HA has a node in a state that the agent does not know"})
		}
	}

	kinds := map[string]string{}
	for _, v := range s.Services {
		kinds[v.SID] = mayRunOrNot[v.State]
		if !slices.Contains(serviceStates, v.State) {
			s.addUnclear(Missing{Topic: TopicPlacement, Text: "HA has a guest in a state that the agent does not know"})
		}
	}

	for _, g := range s.Guests {
		if n, _ := s.Node(g.Node); g.Running == Unknown && n.Online == Yes && kinds[g.SID()] != "" {
			s.addUnclear(Missing{Topic: TopicPlacement, Text: "pvestatd has not reported whether a " + kinds[g.SID()] + " guest runs"})
		}
	}
}

func (s *Snapshot) addUnclear(all ...Missing) {
	for _, m := range all {
		if !slices.Contains(s.Unclear, m) {
			s.Unclear = append(slices.Clip(s.Unclear), m)
		}
	}
}
