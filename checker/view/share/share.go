// Package share defines the document that is given to other people: a Report with its history, and the routes from a host to its peers.
// It reads and writes the document, and draws it as a page.
package share

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// Document is a report for other people: one instant of a cluster or of a mesh of hosts, its history, and the interfaces and routes of its hosts.
type Document struct {
	Schema  int             `json:"schema"`
	Made    time.Time       `json:"made"`
	Version string          `json:"version"`          // of quorumwatch
	Reason  string          `json:"reason,omitempty"` // why it was made, such as the title of an incident
	Report  *checker.Report `json:"report"`
	History []History       `json:"history,omitempty"`
	Hosts   []Host          `json:"hosts,omitempty"`
	Config  string          `json:"config,omitempty"` // corosync.conf without secrets
}

// SchemaVersion is the version of the JSON form of a Document. It increases when a field is removed or changes its meaning, not for new fields.
const SchemaVersion = 1

// History holds past measurements of the ring or of paths, in equal steps. The agent's API returns it, too.
type History struct {
	Node   checker.NodeRef `json:"node"`
	From   time.Time       `json:"from"`
	To     time.Time       `json:"to"`
	Step   checker.Seconds `json:"step"`
	Series []Series        `json:"series"`
}

// Series is the history of one link to a peer, or of the ring.
type Series struct {
	Peer   *checker.NodeRef `json:"peer,omitempty"` // nil: the ring
	Link   int              `json:"link"`
	Points []history.Point  `json:"points"`
}

// Host describes the interfaces of a host and the routes to its peers.
type Host struct {
	Node       checker.NodeRef    `json:"node"`
	Interfaces []nic.Interface    `json:"interfaces,omitempty"` // those with an address of a path
	Counters   []counters.Counter `json:"counters,omitempty"`   // of packets that interfaces and kernel dropped or damaged; without those that are 0
	Peers      []Peer             `json:"peers,omitempty"`
}

// Peer is the route to a peer on one link.
type Peer struct {
	Node      checker.NodeRef `json:"node"`
	Link      int             `json:"link"`
	Local     netip.Addr      `json:"local"`
	Remote    netip.Addr      `json:"remote"`
	Interface string          `json:"interface,omitempty"` // on which packets leave
	Gateway   netip.Addr      `json:"gateway,omitzero"`    // next hop; absent: the peer is on the same network
	Ping      Ping            `json:"ping"`
	Hops      []Hop           `json:"hops,omitempty"`
	MTUOut    int             `json:"mtu_out,omitempty"` // largest IP packet that reaches the peer; 0: unknown
	MTU       int             `json:"mtu,omitempty"`     // largest one that also returns
	Error     string          `json:"error,omitempty"`   // why something could not be measured
}

// Ping is the result of some ICMP echo requests.
type Ping struct {
	Sent     int             `json:"sent"`
	Received int             `json:"received"`
	Least    checker.Seconds `json:"rtt_min,omitempty"`
	Median   checker.Seconds `json:"rtt_p50,omitempty"`
	Most     checker.Seconds `json:"rtt_max,omitempty"`
}

// Hop is one router on the route to a peer, or the peer.
type Hop struct {
	TTL  int             `json:"ttl"`
	Addr netip.Addr      `json:"addr,omitzero"` // absent: no answer
	Name string          `json:"name,omitempty"`
	RTT  checker.Seconds `json:"rtt,omitempty"` // shortest
}

// Limits of a Document. One of 32 nodes has about 1 MB.
const (
	MaxBytes    = 16 << 20
	maxElements = 100_000 // in all lists together
	maxDepth    = 24
	maxNodes    = 128
)

// DecodeError is the reason why a Document is refused.
type DecodeError struct{ Place, Reason, Hint string }

func (e *DecodeError) Error() string { return e.Place + ": " + e.Reason }

// Hints returns what to do about the error.
func (e *DecodeError) Hints() []string { return []string{e.Hint} }

const (
	hintSize    = "create the report for fewer hosts"
	hintVersion = "the file must come from 'quorumwatch report --json' of the same or an older version"
)

// Decode reads the JSON form of a Document. It refuses documents that are too large to describe a real cluster.
func Decode(r io.Reader) (*Document, error) {
	text, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxBytes {
		return nil, &DecodeError{"document", fmt.Sprintf("larger than %d MB", MaxBytes>>20), hintSize}
	}
	if elements, depth := measure(text); elements > maxElements || depth > maxDepth {
		reason := fmt.Sprintf("lists with %d elements in %d levels; at most %d in %d are accepted", elements, depth, maxElements, maxDepth)
		return nil, &DecodeError{"document", reason, hintSize}
	}
	d := &Document{}
	if err := json.Unmarshal(text, d); err != nil {
		place := "document"
		if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && e.Field != "" {
			place = e.Field
		}
		return nil, &DecodeError{place, err.Error(), hintVersion}
	}
	if d.Schema != SchemaVersion {
		return nil, &DecodeError{"schema", fmt.Sprintf("unknown version %d (want %d)", d.Schema, SchemaVersion), hintVersion}
	}
	if d.Report == nil {
		return nil, &DecodeError{"report", "missing", hintVersion}
	}
	if err := d.check(); err != nil {
		return nil, err
	}
	return d, nil
}

// check refuses a document that no agent can have made, and one whose page would be much larger than the document.
func (d *Document) check() error {
	r, partitions := d.Report, 0
	if r.Outcome != nil {
		if partitions = len(r.Outcome.Partitions); partitions == 0 {
			return &DecodeError{"report.outcome.partitions", "missing", hintVersion}
		}
	}
	for _, list := range []struct {
		place        string
		length, most int
	}{
		{"report.cluster.nodes", len(r.Cluster.Nodes), maxNodes},
		{"report.outcome.partitions", partitions, maxNodes},
	} {
		if list.length > list.most {
			return &DecodeError{list.place, fmt.Sprintf("%d elements; at most %d are accepted", list.length, list.most), hintSize}
		}
	}
	ids := map[uint32]bool{}
	for _, n := range r.Cluster.Nodes {
		if ids[n.ID] {
			return &DecodeError{"report.cluster.nodes", fmt.Sprintf("node %d appears twice", n.ID), hintVersion}
		}
		ids[n.ID] = true
	}
	if e := checker.CheckBounds(r); e != nil {
		return &DecodeError{"report." + e.Place, e.Reason, hintVersion}
	}
	return nil
}

// measure returns the number of elements in all lists of a JSON text, and its depth. A short text can describe lists that need a thousand times its size
// in memory, so this comes before decoding.
func measure(text []byte) (elements, depth int) {
	var open []byte
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '[' || c == '{':
			if len(open) >= 2*maxDepth {
				return elements, len(open)
			}
			open = append(open, c)
			depth = max(depth, len(open))
			if c == '[' {
				elements++
			}
		case c == ',' && len(open) > 0 && open[len(open)-1] == '[':
			elements++
		case (c == ']' || c == '}') && len(open) > 0:
			open = open[:len(open)-1]
		}
	}
	return elements, depth
}

// Addresses returns every address in the document once.
func (d *Document) Addresses() (out []netip.Addr) {
	seen := map[netip.Addr]bool{{}: true}
	add := func(all ...netip.Addr) {
		for _, a := range all {
			if a = a.Unmap(); !seen[a] {
				seen[a] = true
				out = append(out, a)
			}
		}
	}
	for i := range d.Report.Paths {
		add(d.Report.Paths[i].Local, d.Report.Paths[i].Remote)
	}
	for _, n := range d.Report.Cluster.Nodes {
		for _, text := range n.Addresses {
			a, _ := netip.ParseAddr(text) // it may be a name
			add(a)
		}
	}
	if device := d.Report.Device; device != nil {
		a, _ := netip.ParseAddr(strings.Trim(device.Host, "[]")) // it may be a name
		add(a)
	}
	for _, h := range d.Hosts {
		for _, p := range h.Peers {
			add(p.Local, p.Remote, p.Gateway)
			for _, hop := range p.Hops {
				add(hop.Addr)
			}
		}
	}
	return out
}

// New returns the document of a Report with its history.
func New(r *checker.Report, past page.Past) (*Document, error) {
	d := &Document{Schema: SchemaVersion, Made: r.At, Version: r.Software, Report: withoutSizes(r)}
	step := 15 * time.Minute
	if len(r.Paths) > manyPaths {
		step = time.Hour
	}
	add := func(last, step time.Duration, series []Series) error {
		to := r.At.Truncate(step).Add(step)
		h := History{Node: r.Node, From: to.Add(-last), To: to, Step: checker.Seconds(step), Series: series}
		for i := range series {
			var err error
			if series[i].Points, err = past.Points(series[i].key(), h.From, h.To, step); err != nil {
				return fmt.Errorf("reading the history: %w", err)
			}
		}
		d.History = append(d.History, h)
		return nil
	}
	var paths []Series
	for i := range r.Paths {
		paths = append(paths, Series{Peer: &r.Paths[i].Peer, Link: r.Paths[i].Link})
	}
	return d, cmp.Or(add(24*time.Hour, 3*time.Minute, make([]Series, 1)), add(10*time.Minute, history.Step, make([]Series, 1)), add(24*time.Hour, step, paths))
}

// withoutSizes returns a Report without the sizes, storages and networks of single guests and nodes. The reserves sum them up.
func withoutSizes(r *checker.Report) *checker.Report {
	if r.HA == nil || r.HA.Placement == nil {
		return r
	}

	out := *r
	out.HA = new(*r.HA)
	out.HA.Placement = new(*r.HA.Placement)
	out.HA.Placement.Demands, out.HA.Placement.Offers, out.HA.Placement.Storages = nil, nil, nil

	return &out
}

// Cluster returns the name of the cluster; "" for hosts without Corosync.
func (d *Document) Cluster() string {
	if !d.Report.Clustered() {
		return ""
	}
	return d.Report.Cluster.Name
}

// Subject returns the name of the cluster, or of the host that watches others.
func (d *Document) Subject() string { return cmp.Or(d.Cluster(), d.Report.Node.Name) }

// Title returns why the report was made, or else its worst incident. One that has ended in the last 24 hours counts too, because
// people make a report after an outage.
func (d *Document) Title() string {
	if d.Reason != "" {
		return d.Reason
	}

	r := d.Report
	title, worst := "", checker.OK
	if len(r.Incidents) > 0 {
		title, worst = view.Incident(&r.Incidents[0]).Title, r.Incidents[0].Worst
	}

	_, past := r.Record()
	for k := range past { // The newest comes first.
		i := &past[k]
		_, end := incident.Span(i)
		if ago := r.At.Sub(end); ago <= 24*time.Hour && i.Worst > worst {
			title, worst = fmt.Sprintf("%s (%s, ended %s earlier)", view.Incident(i).Title, i.Worst, format.Round(ago)), i.Worst
		}
	}

	return title
}

// Name returns a name for a file with the document.
func (d *Document) Name() string {
	plain := strings.Map(func(c rune) rune {
		if c == '-' || c == '.' || unicode.IsLetter(c) || unicode.IsDigit(c) {
			return c
		}
		return '_'
	}, d.Subject())
	return "quorumwatch-" + plain + d.Report.At.Format("-20060102-150405")
}

// manyPaths is the number of paths above which their history has one point an hour, so that the document stays small.
const manyPaths = 24

// key returns the key of s in package history.
func (s *Series) key() history.Series {
	if s.Peer == nil {
		return history.Series{}
	}
	return history.Series{Peer: s.Peer.ID, Link: s.Link}
}
