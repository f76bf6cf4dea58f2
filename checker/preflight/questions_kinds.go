package preflight

import (
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/checker"
)

// This file lists the questions of preflight, for the command, the page and the tests. It is pure.
//
// A new question needs a field and a row in this file, its meaning in checker/preflight/question.go, the fault that
// carries it out in internal/testing/scenario/preflight.go, and a line in docs/preflight.md.

// Question names what an operator wants to do now. Only the fields of one Kind are set.
type Question struct {
	// Nodes has the names or ids of nodes that stop at once.
	Nodes []string

	// Site is a site whose nodes all stop.
	Site string

	// Link is the number of a link that goes down.
	Link string

	// At is the node at which Link goes down, or "" for all.
	At string

	// Device means that the server of the quorum device stops.
	Device bool

	// From and To are the nodes or sites between which guests migrate.
	From, To string

	// Guests has those that migrate, or none for all.
	Guests []string
}

// Kinds returns all kinds of questions, in the order of the page.
func Kinds() []Kind {
	return []Kind{
		{
			Name:       "stop",
			Summary:    "Check whether these nodes can be stopped now, all at the same time",
			Example:    "pve3 --wait 15m",
			Heading:    "Reboot or stop a node",
			StopsNodes: true,
			Offers:     offerNodes,
			parts:      []part{{key: "stop", word: "NODE", list: func(q *Question) *[]string { return &q.Nodes }}},
		},
		{
			Name:       "site",
			Summary:    "Check whether all nodes of a site can be stopped now",
			Example:    "north",
			Heading:    "Stop a site",
			StopsNodes: true,
			Offers:     offerSites,
			parts:      []part{{key: "site", word: "SITE", text: func(q *Question) *string { return &q.Site }}},
		},
		{
			Name:       "link",
			Summary:    "Check whether a link can be taken down now, on all nodes or on one",
			Example:    "1",
			Heading:    "Take a link down",
			Offers:     offerLinks,
			incomplete: "this URL names a node, but no link",
			parts: []part{
				{key: "link", word: "N", isLink: true, text: func(q *Question) *string { return &q.Link }},
				{key: "at", word: "NODE", optional: true, text: func(q *Question) *string { return &q.At }},
			},
		},
		{
			Name:    "device",
			Summary: "Check whether the QDevice server can be stopped now",
			Heading: "Stop the QDevice",
			Offers:  offerDevice,
			parts:   []part{{key: "device", flag: func(q *Question) *bool { return &q.Device }}},
		},
		{
			Name:       "migrate",
			Summary:    "Check whether guests can migrate between two nodes or sites, and at what rate",
			Example:    "north south",
			Heading:    "Migrate guests",
			Migration:  true,
			Offers:     offerMigrations,
			incomplete: "a migration needs a source and a target",
			parts: []part{
				{key: "from", word: "FROM", text: func(q *Question) *string { return &q.From }},
				{key: "to", word: "TO", text: func(q *Question) *string { return &q.To }},
				{key: "guest", word: "GUEST", optional: true, list: func(q *Question) *[]string { return &q.Guests }},
			},
		},
	}
}

func offerNodes(r *checker.Report) (offers []Offer, applies bool) {
	for _, n := range r.Cluster.Nodes {
		offers = append(offers, Offer{n.Name, Question{Nodes: []string{n.Name}}})
	}

	return offers, true
}

func offerSites(r *checker.Report) (offers []Offer, applies bool) {
	for _, site := range sitesOf(r) {
		offers = append(offers, Offer{site, Question{Site: site}})
	}

	return offers, len(offers) > 0
}

func offerLinks(r *checker.Report) (offers []Offer, applies bool) {
	for _, l := range r.Cluster.Links {
		number := strconv.Itoa(l.Number)
		offers = append(offers, Offer{"link " + number, Question{Link: number}})
	}

	return offers, true
}

func offerDevice(r *checker.Report) (offers []Offer, applies bool) {
	if r.Device == nil {
		return nil, false
	}

	return []Offer{{r.Device.Host, Question{Device: true}}}, true
}

func offerMigrations(r *checker.Report) (offers []Offer, applies bool) {
	const maxSites = 4 // More have too many pairs for a list.

	if sites := sitesOf(r); len(sites) <= maxSites {
		for _, from := range sites {
			for _, to := range sites {
				if from != to {
					offers = append(offers, Offer{from + " to " + to, Question{From: from, To: to}})
				}
			}
		}
	}

	return offers, len(r.Cluster.Nodes) > 1
}

// sitesOf returns the names of the sites, sorted.
func sitesOf(r *checker.Report) (names []string) {
	for _, n := range r.Cluster.Nodes {
		if n.Site != "" {
			names = append(names, n.Site)
		}
	}
	slices.Sort(names)

	return slices.Compact(names)
}
