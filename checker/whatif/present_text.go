package whatif

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// faultWords says how the present state differs from a healthy one, with one clause for each fault.
func (l *layout) faultWords() (faults []string) {
	members := l.running(&l.whole)

	switch down := l.whole.down; {
	case down == 0:
	case l.faults.apart|l.faults.answering == 0:
		faults = append(faults, l.subject(down, "is", "are")+" down")
	default:
		faults = append(faults, l.subject(down, "is", "are")+" not in the membership")
	}

	for i, link := range l.Links {
		if place := l.place(&l.faults.down[i]); place != "" {
			faults = append(faults, linkDown(link.Number, place))
		}
		if place := l.place(&l.faults.failing[i]); place != "" {
			faults = append(faults, fmt.Sprintf("link %d loses or delays packets %s", link.Number, place))
		}
	}

	switch without := l.whole.noDevice & members; {
	case !l.whole.device || without == 0:
	case without == members:
		faults = append(faults, "no node gets the vote of the QDevice")
	default:
		faults = append(faults, l.subject(without, "does", "do")+" not get the vote of the QDevice")
	}

	if failing := l.faults.heuristicsFail & members &^ l.whole.noDevice; l.whole.device && failing != 0 {
		faults = append(faults, l.subject(failing, "fails", "fail")+" the heuristics of the QDevice")
	}

	for _, m := range l.Ceph.down() {
		if !slices.Contains(l.names(l.whole.down), m.Node) {
			faults = append(faults, "Ceph's monitor "+m.Name+" is down")
		}
	}

	if degraded := l.Ceph.degraded(); len(degraded) > 0 && l.whole.down == 0 {
		faults = append(faults, poolsWithVerb(degraded, "lacks", "lack")+" copies")
	}

	if configured := l.quorum.Expected(); l.history.Expected != 0 && l.history.Expected != configured {
		faults = append(faults, fmt.Sprintf("Corosync expects %s instead of %d", format.Count(l.history.Expected, "vote"), configured))
	}

	return faults
}

// place words where some paths of one link lie: "at n3", "between sites a and b". It is empty if none connects two members.
func (l *layout) place(paths *[MaxNodes]uint64) string {
	members := l.running(&l.whole)
	ends := l.ends(paths)

	// The paths cross the border of a set of nodes if each has exactly one end inside.
	cross := func(inside uint64) bool {
		for node := range each(ends) {
			own := inside
			if inside>>node&1 == 0 {
				own = ^inside
			}
			if paths[node]&members&own != 0 {
				return false
			}
		}
		return true
	}

	var sites, borders []string
	for site, nodes := range l.nodes {
		if nodes&ends != 0 {
			sites = append(sites, l.places[site])
			if cross(nodes) && l.places[site] != "" {
				borders = append(borders, l.places[site])
			}
		}
	}

	everywhere := true
	for node := range each(members) {
		everywhere = everywhere && paths[node]&members == members&^(1<<node)
	}

	hub := l.hub(paths)
	switch {
	case ends == 0:
		return ""
	case bits.OnesCount64(ends) == 2:
	case hub != 0:
		return "at " + l.names(hub)[0]
	case everywhere:
		return "everywhere"
	case len(sites) == 2 && len(borders) == 2:
		return "between sites " + format.List(sites)
	case len(borders) == 1:
		return "to site " + borders[0]
	}

	return "between " + l.listed(ends)
}

// ends returns the members that some paths connect.
func (l *layout) ends(paths *[MaxNodes]uint64) (ends uint64) {
	members := l.running(&l.whole)
	for node := range each(members) {
		ends |= paths[node] & members
	}

	return ends
}

// hub returns the one member that is an end of all these paths, or 0. A single path has none.
func (l *layout) hub(paths *[MaxNodes]uint64) uint64 {
	ends := l.ends(paths)
	if bits.OnesCount64(ends) <= 2 {
		return 0
	}

	for hub := range each(ends) {
		alone := true
		for node := range each(ends &^ (1 << hub)) {
			alone = alone && paths[node]&ends == 1<<hub
		}
		if alone {
			return 1 << hub
		}
	}

	return 0
}

// listed returns the names of a few nodes, or the number of many.
func (l *layout) listed(nodes uint64) string {
	return format.Nodes(l.names(nodes))
}

// unlinked returns the pairs of members that have no link if the paths in doubted count as dead.
func (l *layout) unlinked(doubted *pairSet) *[MaxNodes]uint64 {
	w := l.whole
	w.doubted = doubted
	members := l.running(&w)

	var pairs [MaxNodes]uint64
	for node := range each(members) {
		pairs[node] = members &^ (l.peers(&w, node) | 1<<node)
	}

	return &pairs
}

// doubtWords says why it is not certain that all members keep quorum even if nothing more fails.
func (l *layout) doubtWords(doubt Doubt) string {
	switch doubt {
	case DoubtRing:
		return "no link works " + l.place(l.unlinked(nil))
	case DoubtFailing:
		return l.dependent() + " on a failing link"
	}

	return ""
}

// dependent words who has no healthy link to the others: "site north depends".
func (l *layout) dependent() string {
	if hub := l.hub(l.unlinked(&l.faults.failing)); hub != 0 {
		return l.subject(hub, "depends", "depend")
	}

	w := l.whole
	w.doubted = &l.faults.failing

	var losers uint64
	for _, p := range l.partitions(&w) {
		if !p.Quorate {
			losers |= p.nodes
		}
	}
	if losers == 0 || losers == l.running(&w) {
		return "the cluster depends"
	}

	return l.subject(losers, "depends", "depend")
}

// missingWords says which data is missing, with one clause for each kind.
func (l *layout) missingWords() (missing []string) {
	var ends uint64
	for link := range l.Links {
		ends |= l.ends(&l.faults.unobserved[link])
	}
	if ends != 0 {
		missing = append(missing, "no agent measures the links between "+l.listed(ends))
	}

	if unknown := l.faults.deviceUnknown & l.running(&l.whole); unknown != 0 && l.whole.device {
		missing = append(missing, "it is unknown whether "+l.subject(unknown, "reaches", "reach")+" the QDevice")
	}

	return missing
}

// stateWords says which state the failures start from. source says where that is known from, and may be empty.
func (l *layout) stateWords(source string) string {
	var slow []string
	if l.Present != nil {
		slow = l.Present.Slow
	}
	state := strings.Join(slices.Concat(l.faultWords(), slow, l.missingWords()), "; ")

	working := "all nodes and links work"
	if l.whole.device {
		working = "all nodes, all links and the QDevice work"
	}

	switch {
	case source != "" && state == "":
		return observedBy(source) + ": there is no fault"
	case source != "":
		return observedBy(source) + ": " + state
	case state == "":
		return "assumed to be healthy: " + working
	}

	return "assumed: " + state + "; everything else works"
}

func observedBy(source string) string { return "current, according to " + source }

// linkDown says where a link is down. "Down to site b" would mean something else.
func linkDown(link int, place string) string {
	if strings.HasPrefix(place, "to ") {
		return fmt.Sprintf("link %d %s is down", link, place)
	}

	return fmt.Sprintf("link %d is down %s", link, place)
}
