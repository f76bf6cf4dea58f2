package impair

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"sync/atomic"
)

// Set is a compiled list of rules. Judge must be called by one goroutine at a time; Drops may be read by others at any time.
type Set struct {
	top   Topology
	seed  uint64
	rules []*compiled
	paths [][]*lane // by path index: the rules that apply to it, in order
}

// compiled is a rule with its lines and records. It is reused by the next set if the rule does not change.
type compiled struct {
	Rule
	key   string // canonical content
	lines map[lineKey]*line
	drops []dropCell // by path and kind
}

// lane is a rule on one path.
type lane struct {
	rule  *compiled
	line  *line
	drops []dropCell // by kind
}

type lineKey struct {
	from, to string
	link     int
}

// dropCell is written by the judging goroutine and may be read concurrently.
type dropCell struct {
	first, last, count atomic.Int64
}

// Drop records what a rule dropped of one kind on one path.
type Drop struct {
	Rule  string  `json:"rule"`
	From  string  `json:"from"` // node
	To    string  `json:"to"`   // node
	Link  int     `json:"link"`
	Kind  Kind    `json:"kind"`
	First Instant `json:"first"` // when the first lost packet reached the hub
	Last  Instant `json:"last"`
	Count int64   `json:"count"`
}

// Compile creates a Set. Rules that are unchanged from prev (which may be nil) keep their lines and records. Names must
// be unique and not empty.
func Compile(top Topology, seed uint64, rules []Rule, prev *Set) (*Set, error) {
	s := &Set{top: top, seed: seed, paths: make([][]*lane, len(top.Nodes)*len(top.Nodes)*top.Links)}
	var errs []error
	seen := make(map[string]bool)
	for _, r := range rules {
		if r.Name == "" || seen[r.Name] {
			errs = append(errs, fmt.Errorf("rule %q: want a unique name", r.Name))
		}
		seen[r.Name] = true
		if err := r.Validate(top); err != nil {
			errs = append(errs, err)
			continue
		}
		c, err := s.compile(r, prev)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		s.rules = append(s.rules, c)
		s.addLanes(c)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Set) compile(r Rule, prev *Set) (*compiled, error) {
	key, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("rule %q: %w", r.Name, err)
	}
	if prev != nil && len(prev.paths) == len(s.paths) {
		for _, c := range prev.rules {
			if c.Name == r.Name && c.key == string(key) {
				return c, nil
			}
		}
	}
	return &compiled{Rule: r, key: string(key), lines: make(map[lineKey]*line), drops: make([]dropCell, len(s.paths)*int(kinds))}, nil
}

// addLanes adds a rule to all paths that it matches.
func (s *Set) addLanes(c *compiled) {
	for from := range s.top.Nodes {
		for to := range s.top.Nodes {
			for link := range s.top.Links {
				key, ok := c.match(s.top, from, to, link)
				if !ok {
					continue
				}
				l := c.lines[key]
				if l == nil {
					h := fnv.New64a() // the random numbers of a line are the same in each run
					fmt.Fprintf(h, "%s\x00%s\x00%s\x00%d", c.Name, key.from, key.to, key.link)
					l = &line{seed: s.seed ^ h.Sum64(), rng: rand.New(rand.NewPCG(s.seed, h.Sum64()))}
					c.lines[key] = l
				}
				i := s.path(from, to, link)
				s.paths[i] = append(s.paths[i], &lane{rule: c, line: l, drops: c.drops[i*int(kinds) : (i+1)*int(kinds)]})
			}
		}
	}
}

func (s *Set) path(from, to, link int) int {
	return (from*len(s.top.Nodes)+to)*s.top.Links + link
}

// match reports whether the rule matches a path, and returns the line of that path.
func (r *Rule) match(top Topology, from, to, link int) (lineKey, bool) {
	if from == to || len(r.Links) > 0 && !slices.Contains(r.Links, link) {
		return lineKey{}, false
	}
	a, b := top.Nodes[from], top.Nodes[to]
	byNode := r.byNode(top)
	if open := len(r.From) == 0 || len(r.To) == 0; open && a.Site == b.Site && !r.Inside && !byNode {
		return lineKey{}, false
	}
	forward := selects(r.From, a) && selects(r.To, b)
	back := r.Both && selects(r.From, b) && selects(r.To, a)
	if !forward && !back {
		return lineKey{}, false
	}
	if byNode {
		return lineKey{a.Name, b.Name, link}, true
	}
	return lineKey{a.Site, b.Site, link}, true
}

func (r *Rule) byNode(top Topology) bool {
	return slices.ContainsFunc(r.From, top.isNode) || slices.ContainsFunc(r.To, top.isNode)
}

func selects(list []string, n Node) bool {
	return len(list) == 0 || slices.Contains(list, n.Name) || slices.Contains(list, n.Site)
}

// Drops returns what each rule has dropped so far, by rule, path and kind, without empty records.
func (s *Set) Drops() []Drop {
	var drops []Drop
	for _, c := range s.rules {
		for i := range c.drops {
			cell := &c.drops[i]
			n := cell.count.Load()
			if n == 0 {
				continue
			}
			path, link := i/int(kinds)/s.top.Links, i/int(kinds)%s.top.Links
			drops = append(drops, Drop{
				Rule: c.Name, Kind: Kind(i % int(kinds)), Link: link,
				From:  s.top.Nodes[path/len(s.top.Nodes)].Name,
				To:    s.top.Nodes[path%len(s.top.Nodes)].Name,
				First: Instant(cell.first.Load()), Last: Instant(cell.last.Load()), Count: n,
			})
		}
	}
	return drops
}

func (c *dropCell) add(now Instant) {
	if c.count.Load() == 0 {
		c.first.Store(int64(now))
	}
	c.last.Store(int64(now))
	c.count.Add(1)
}
