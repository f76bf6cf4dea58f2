package incident

import (
	"bufio"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"
)

// recording holds the findings of all agents of a real cluster during a fault, and the expected incidents (testdata/faults).
type recording struct {
	Nodes     map[string]uint32   `yaml:"nodes"`
	Sites     map[string][]string `yaml:"sites"`
	Links     int                 `yaml:"links"`
	Token     time.Duration       `yaml:"token"`
	Lost      []float64           `yaml:"token_lost"`
	Until     float64             `yaml:"recorded_until"`
	Incidents []struct {
		Key, Place, Cause, Note string
	} `yaml:"incidents"`

	agents map[uint32]*recorded
}

// recorded holds the findings of one agent.
type recorded struct {
	lines []found
	held  map[string]found // by code and subject
	gaps  map[string]int   // number of gaps of each path in about ten seconds
	cool  time.Duration
	state State
	keys  map[string]bool
}

type found struct {
	T        float64
	Finding  string
	Of       string
	Is       string
	Text     string
	Corosync string
}

// TestRecordedFaults checks that one fault becomes one incident with the same key on every node, from recorded findings of 2 to 5 real
// nodes.
func TestRecordedFaults(t *testing.T) {
	files, err := filepath.Glob("testdata/faults/*/expected.yaml")
	if err != nil || len(files) < 8 {
		t.Fatalf("%d recordings, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			r := readRecording(t, file)
			r.play()
			want := map[string]string{}
			for _, i := range r.Incidents {
				want[i.Key] = i.Cause
			}
			for name, id := range r.Nodes {
				a := r.agents[id]
				got := map[string]string{}
				for _, i := range slices.Concat(a.state.Open, a.state.Past) {
					if old, twice := got[i.Key]; twice {
						t.Errorf("%s: %s was opened twice (%s)", name, i.Key, old)
					}
					got[i.Key] = i.Cause.String()
				}
				if !maps.Equal(got, want) {
					t.Errorf("%s: incidents %v, want %v", name, got, want)
				}
				for _, i := range slices.Concat(a.state.Open, a.state.Past) {
					t.Logf("%s: %s %v place %v since %.1f opened %.1f worst %v", name, i.Key, i.Cause, i.Place, i.Since.Sub(epoch).Seconds(), i.Opened.Sub(epoch).Seconds(), i.Worst)
					if len(i.Timeline) > 12 {
						t.Errorf("%s: %s has %d events", name, i.Key, len(i.Timeline))
					}
					for _, e := range i.Timeline {
						t.Logf("    %.1f %s", e.At.Sub(epoch).Seconds(), e.What)
					}
				}
			}
		})
	}
}

// TestFirstSigns checks that all nodes agree on the key of an incident, although they see its first symptoms in a different order.
func TestFirstSigns(t *testing.T) {
	nodes := map[string]uint32{"a1": 1, "a2": 2, "a3": 3, "b1": 4, "b2": 5}
	sites := map[string][]string{"a": {"a1", "a2", "a3"}, "b": {"b1", "b2"}}
	for name, tt := range map[string]struct {
		paths string // "FROM TO SECONDS": when a node notices the loss of a path
		want  string
	}{
		"a card, the path inside of its site last": {"a1 b2 1, b2 a1 1, a2 b2 1.2, b2 a2 1.4, a3 b2 1.5, b2 a3 1.5, b1 b2 4, b2 b1 4", "5"},
		"a card, one path at a time":               {"a1 b2 1, a2 b2 3.5, b2 b1 4.5, b1 b2 5, a3 b2 6, b2 a1 6, b2 a2 6, b2 a3 6", "5"},
		"a line, the flows of one node only":       {"a1 b2 1, b2 a1 1, a2 b2 1.2, b2 a2 1.4, a3 b2 1.5, b2 a3 1.5", "4,5"},
		"a card, seen differently":                 {"a1 b2 1, a2 b2 1.1, b1 b2 2.3, b2 b1 2.6, a3 b2 3", "5"},
		"a line, one path at a time":               {"a1 b2 1, a2 b2 3.5, a3 b1 4.5, b1 a1 5, a3 b2 6, b2 a1 6, b1 a2 6, b2 a3 6", "4,5"},
		"a line, the paths of one node first":      {"a1 b2 1, b2 a1 1, a2 b2 1.2, b1 a2 1.4, a3 b1 1.5, b2 a3 1.5, b1 a1 2", "4,5"},
	} {
		r := &recording{Nodes: nodes, Sites: sites, Links: 1, Token: 3 * time.Second, Until: 40, agents: map[uint32]*recorded{}}
		for _, id := range nodes {
			r.agents[id] = &recorded{held: map[string]found{}, gaps: map[string]int{}, keys: map[string]bool{}}
		}
		for path := range strings.SplitSeq(tt.paths, ", ") {
			f := strings.Fields(path)
			at, err := strconv.ParseFloat(f[2], 64)
			if err != nil {
				t.Fatal(err)
			}
			a := r.agents[nodes[f[0]]]
			a.lines = append(a.lines, found{T: at, Finding: "path-loss", Of: f[1] + "/link0", Is: "warning", Text: "it loses 15 % of packets"})
		}
		r.play()
		for node, id := range nodes {
			var got []string
			for _, i := range slices.Concat(r.agents[id].state.Open, r.agents[id].state.Past) {
				got = append(got, i.Key)
			}
			if !slices.Equal(got, []string{tt.want}) {
				t.Errorf("%s: %s has %q, want %q", name, node, got, tt.want)
			}
		}
	}
}

var epoch = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

func readRecording(t *testing.T, file string) *recording {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r := &recording{agents: map[uint32]*recorded{}}
	if err := yaml.Unmarshal(text, r); err != nil {
		t.Fatal(err)
	}
	for name, id := range r.Nodes {
		f, err := os.Open(filepath.Join(filepath.Dir(file), name+".jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		a := &recorded{held: map[string]found{}, gaps: map[string]int{}, keys: map[string]bool{}}
		for lines := bufio.NewScanner(f); lines.Scan(); {
			var l found
			if err := json.Unmarshal(lines.Bytes(), &l); err != nil {
				t.Fatal(err)
			}
			a.lines = append(a.lines, l)
		}
		r.agents[id] = a
	}
	return r
}

// play steps the incidents of all nodes together, ten times a second.
func (r *recording) play() {
	const step = 100 * time.Millisecond
	type bulletin struct {
		symptoms  []Symptom
		incidents []PeerIncident
		lost      map[uint32]bool
	}
	const late = 5 // steps until a bulletin reaches a peer
	past := map[uint32][]bulletin{}
	for at := -5 * time.Second; at < time.Duration(r.Until*float64(time.Second)); at += step {
		now := epoch.Add(at)
		bulletins, costs := map[uint32]bulletin{}, map[uint32][]Cost{}
		for id, a := range r.agents {
			symptoms, lost, new := r.symptoms(id, a, at)
			bulletins[id], costs[id] = bulletin{symptoms, nil, lost}, new
		}
		for id, a := range r.agents {
			e := Evidence{Now: now, Links: r.Links, Symptoms: bulletins[id].symptoms, Costs: costs[id], Name: r.name, Site: r.site, Members: r.members}
			received := map[uint32]bulletin{id: bulletins[id]}
			for _, other := range slices.Sorted(maps.Keys(r.agents)) {
				e.Nodes = append(e.Nodes, other)
				if other != id && len(past[other]) >= late && !r.silent(id, a, other) {
					received[other] = past[other][len(past[other])-late]
					e.Symptoms = append(slices.Clip(e.Symptoms), received[other].symptoms...)
					e.Peers = append(e.Peers, received[other].incidents...)
				}
			}
			e.Pair = func(x, y uint32) PairState {
				hx, okx := received[x]
				hy, oky := received[y]
				switch {
				case okx && hx.lost[y] || oky && hy.lost[x]:
					return PairLost
				case okx || oky:
					return PairCarries
				}
				return PairUnknown
			}
			e.Absent = func(node uint32) bool {
				_, missing := a.held["member-missing "+r.name(node)]
				return missing
			}
			e.Outlook = func(string) *Outlook { return nil }
			a.state = a.state.Step(e)
		}
		for id, a := range r.agents {
			x := bulletins[id]
			for _, i := range a.state.Open {
				x.incidents = append(x.incidents, PeerIncident{By: id, Named: i.Named, Cause: i.Cause, Since: i.Since, LastEvidence: i.LastEvidence, Paged: i.Paged, RecoveryPeriod: i.RecoveryPeriod.Duration()})
			}
			past[id] = append(past[id], x)
		}
	}
}

// symptoms processes the findings up to an instant. It returns the symptoms and costs of this agent, and the nodes that it has lost.
func (r *recording) symptoms(id uint32, a *recorded, at time.Duration) (out []Symptom, lost map[uint32]bool, costs []Cost) {
	lost = map[uint32]bool{}
	now := epoch.Add(at)
	for len(a.lines) > 0 && a.lines[0].T <= at.Seconds() {
		l := a.lines[0]
		a.lines = a.lines[1:]
		if nodes, failed := strings.CutPrefix(l.Corosync, "Failed to receive the leave message. failed: "); failed {
			for node := range strings.FieldsSeq(nodes) {
				n, _ := strconv.Atoi(node)
				costs = append(costs, Cost{At: now, Node: uint32(n)})
			}
		}
		if strings.Contains(l.Corosync, "token timed out") {
			costs = append(costs, Cost{At: now})
		}
		if l.Finding == "" {
			continue
		}
		key := l.Finding + " " + l.Of
		if l.Is == "clearing" || l.Is == "gone" {
			delete(a.held, key)
		} else {
			if _, held := a.held[key]; !held {
				a.gaps[key]++
			}
			a.held[key] = l
		}
	}
	if at-a.cool >= 10*time.Second {
		a.cool = at
		for key := range a.gaps {
			a.gaps[key] /= 2
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.held)) {
		f := a.held[key]
		age := at - time.Duration(f.T*float64(time.Second))
		name, link, _ := strings.Cut(f.Of, "/link")
		s := Symptom{Severity: map[string]Severity{"info": Info, "warning": Warning, "critical": Critical}[f.Is], Gap: duration(f.Text)}
		s.Path = PathOf(id, r.Nodes[name], 0)
		if n, err := strconv.Atoi(link); err == nil {
			s.Path.Link = n
		}
		switch f.Finding {
		case "path-gap":
			s.Cause = Cut
			if a.gaps[key] >= 5 {
				s.Cause, s.Severity = Loss, Warning
			}
		case "path-loss": // newer than the recordings: a path beside another one is judged by its loss
			s.Cause = Loss
			if _, text, _ := strings.Cut(f.Text, " loses "); text != "" {
				percent, _ := strconv.ParseFloat(strings.Fields(text)[0], 64)
				s.Loss = percent / 100
			}
			if s.Loss >= 0.03 {
				s.Severity = Warning
			}
			if s.Severity < Warning {
				continue
			}
		case "link-down":
			to, _, _ := strings.Cut(strings.TrimPrefix(f.Text[strings.Index(f.Text, "out to ")+1:], "ut to "), " for ")
			link, _ := strconv.Atoi(strings.TrimPrefix(f.Of, "link"))
			for name := range strings.SplitSeq(to, ", ") {
				if n := r.Nodes[name]; n != 0 {
					out = append(out, Symptom{Cause: Cut, Severity: Warning, Path: PathOf(id, n, link)})
				}
			}
			continue
		case "path-delay":
			s.Cause = Delay
		case "mtu-black-hole":
			s.Cause = MTU
		case "knet-down":
			s.Cause = Knet
		case "host-pause":
			if age > badFor {
				continue
			}
			s.Cause, s.Path, s.Severity = Stall, Path{A: id, B: id, Link: AllLinks}, Info
			if s.Gap >= r.Token/2 {
				s.Severity = Warning
			}
		case "corosync-stopped":
			s.Cause, s.Path, s.Gap = Corosync, Path{A: id, B: id, Link: AllLinks}, age
		case "peer-cut", "group-cut", "site-cut", "isolated":
			if f.Is == "critical" {
				for other := range r.agents {
					if f.Finding == "isolated" || slices.Contains(strings.Split(f.Of, "+"), r.name(other)) {
						lost[other] = true
					}
				}
			}
			continue
		default:
			continue
		}
		if s.Path.A == 0 {
			continue // path-delay of a link: not a path
		}
		out = append(out, s)
	}
	return out, lost, costs
}

// silent reports whether nothing arrives from the other node now.
func (r *recording) silent(_ uint32, a *recorded, other uint32) bool {
	for link := range r.Links {
		if _, gap := a.held["path-gap "+r.name(other)+"/link"+strconv.Itoa(link)]; !gap {
			return false
		}
	}
	return true
}

func (r *recording) name(id uint32) string {
	for name, n := range r.Nodes {
		if n == id {
			return name
		}
	}
	return ""
}

func (r *recording) site(id uint32) string {
	for site, nodes := range r.Sites {
		if slices.Contains(nodes, r.name(id)) {
			return site
		}
	}
	return ""
}

func (r *recording) members(site string) []uint32 {
	var out []uint32
	for _, name := range r.Sites[site] {
		out = append(out, r.Nodes[name])
	}
	slices.Sort(out)
	return out
}

// duration finds the first duration in a text such as "no answer for 431 ms, 13 %".
func duration(text string) time.Duration {
	_, rest, ok := strings.Cut(text, " for ")
	if !ok {
		return 0
	}
	f := strings.Fields(strings.TrimSuffix(rest, ","))
	if len(f) < 2 {
		return 0
	}
	d, err := time.ParseDuration(f[0] + strings.TrimRight(f[1], ",;:"))
	if err != nil {
		return 0
	}
	return d
}
