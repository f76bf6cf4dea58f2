package scenario

import (
	"regexp"
	"slices"
	"strings"
)

// This file reads subjects and headlines as an administrator does: by their words, without the values behind them.

// subject returns the first line of a message.
func (m Message) subject() string {
	line, _, _ := strings.Cut(m.Text, "\n")
	return line
}

var (
	saysForced     = regexp.MustCompile(`forced to have quorum`)
	saysTwoQuorums = regexp.MustCompile(`(?i)both sides (probably )?had quorum`)
	ordersNodes    = regexp.MustCompile(`(?im)(^|[.,:] |, and )(start (it|them|the|any|corosync|what)|restart|reconnect|bring .* back)\b`)
	prohibition    = regexp.MustCompile(`Do not [^.\n]*`)
	warnsOfForce   = regexp.MustCompile("(?i)do not run `pvecm expected`")
)

// asksForNodes reports whether a message tells its reader to bring nodes back.
func asksForNodes(text string) bool {
	return ordersNodes.MatchString(prohibition.ReplaceAllString(text, ""))
}

// who matches the names of some nodes.
const who = `((?i:site) [\w-]+|(?i:all (?:\d+ )?nodes|both sides|the other \d+ nodes|the \d+ nodes on this side)|\b[a-c]\d+(?:(?:,| and)? [a-c]\d+)*)`

// reader knows the names that one agent uses.
type reader struct {
	cluster Cluster

	// sites has the nodes of each site that the agent was told, or has detected.
	sites map[string][]uint32

	// side are the members of the agent's ring.
	side []uint32

	// others are "the other nodes" of the line that is being read.
	others []uint32
}

func (p *drillPlay) readerFor(node uint32) reader {
	r := reader{cluster: p.Cluster, sites: map[string][]uint32{}, side: p.oracle.truths[node].Members}
	if report := p.oracle.reports[node]; report != nil {
		for _, n := range report.Cluster.Nodes {
			r.sites[n.Site] = append(r.sites[n.Site], n.ID)
		}
	}
	return r
}

// nodes returns the nodes that a match of who names.
func (r reader) nodes(names string) []uint32 {
	words := strings.Fields(strings.ReplaceAll(names, ",", ""))

	switch strings.ToLower(words[0]) {
	case "all", "both":
		return r.cluster.all()
	case "the":
		if strings.HasSuffix(names, "on this side") {
			return r.side
		}
		return r.others
	case "site":
		return r.sites[words[1]]
	}
	return slices.DeleteFunc(r.cluster.all(), func(id uint32) bool { return !slices.Contains(words, r.cluster.list([]uint32{id})) })
}

// fate is what a text says about the quorum of some nodes.
type fate struct {
	nodes   []uint32
	quorate bool

	// guess says that the sentence is hedged, or about the future, or has a condition.
	guess bool
}

var (
	fatePhrase = regexp.MustCompile(who + `(?: (?:is|are) running, but (?:is|are) cut off and)?( will| will probably| probably| may)? ` +
		`(keeps? running|keeps? quorum|(?:has|have) quorum|(?:was|were) forced to have quorum|loses? quorum|(?:has|have) no quorum)`)
	sentenceEnd = regexp.MustCompile(`\. |\n`)
	nobody      = regexp.MustCompile(`(?i)no node has quorum`)
	firstNamed  = regexp.MustCompile(who)
	condition   = regexp.MustCompile(`(?i)\b(if|unless|should)\b`)
)

// fates returns what a text says about who runs.
func (r reader) fates(text string) []fate {
	var fates []fate
	for line := range strings.Lines(text) {
		if m := firstNamed.FindString(line); m != "" && !strings.HasSuffix(m, " nodes") {
			r.others = r.cluster.without(r.nodes(m))
		}
		fates = append(fates, r.fatesInLine(line)...)
	}
	return fates
}

func (r reader) fatesInLine(line string) (fates []fate) {
	for _, sentence := range sentenceEnd.Split(line, -1) {
		if nobody.MatchString(sentence) {
			fates = append(fates, fate{nodes: r.cluster.all(), guess: condition.MatchString(sentence)})
		}
		for _, m := range fatePhrase.FindAllStringSubmatch(sentence, -1) {
			names, modal, verb := m[1], m[2], m[3]
			fates = append(fates, fate{
				nodes:   r.nodes(names),
				quorate: !strings.HasPrefix(verb, "lose") && !strings.HasSuffix(verb, "no quorum"),
				guess:   modal != "" || condition.MatchString(sentence),
			})
		}
	}
	return fates
}

// accusation is a phrase that names a part of the cluster as broken.
type accusation struct {
	text  string
	nodes []uint32

	// across are the nodes at the other end, if the phrase names paths.
	across []uint32

	// orCutOff says that the phrase claims no more than that the speaker has lost these nodes.
	orCutOff bool
}

// medium begins the name of some paths.
const medium = `(?i:the network|link \d)`

// The phrases that accuse. A text names paths only to say that they are broken.
var (
	lostPhrase = regexp.MustCompile(who + ` (?:is|are) (down,? or cut off|cut off|down)`)
	ownPhrase  = regexp.MustCompile(medium + ` (?:of|to) ` + who)
	pathPhrase = regexp.MustCompile(medium + ` between ([a-c]\d+(?: [a-c]\d+)*) and ([a-c]\d+(?: [a-c]\d+)*)`)
	fromPhrase = regexp.MustCompile(medium + ` from ` + who + ` to nodes ` + who)
	endsPhrase = regexp.MustCompile(medium + ` between ` + who + ` and the other nodes`)
	linePhrase = regexp.MustCompile(medium + ` between sites ([\w-]+) and ([\w-]+)`)
)

// accusations returns what a text names as broken.
func (r reader) accusations(text string) []accusation {
	withoutPaths := fromPhrase.ReplaceAllString(pathPhrase.ReplaceAllString(text, ""), "")

	var all []accusation
	for _, m := range lostPhrase.FindAllStringSubmatch(withoutPaths, -1) {
		all = append(all, accusation{text: m[0], nodes: r.nodes(m[1]), orCutOff: m[2] != "down"})
	}
	for _, m := range ownPhrase.FindAllStringSubmatch(text, -1) {
		all = append(all, accusation{text: m[0], nodes: r.nodes(m[1])})
	}
	for _, m := range slices.Concat(pathPhrase.FindAllStringSubmatch(text, -1), fromPhrase.FindAllStringSubmatch(text, -1)) {
		all = append(all, accusation{text: m[0], nodes: r.nodes(m[1]), across: r.nodes(m[2])})
	}
	for _, m := range endsPhrase.FindAllStringSubmatch(text, -1) {
		all = append(all, accusation{text: m[0], nodes: r.nodes(m[1]), across: r.cluster.without(r.nodes(m[1]))})
	}
	for _, m := range linePhrase.FindAllStringSubmatch(text, -1) {
		all = append(all, accusation{text: m[0], nodes: r.sites[m[1]], across: r.sites[m[2]]})
	}
	return slices.DeleteFunc(all, func(a accusation) bool { return len(a.nodes) == 0 })
}
