package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// injection is a generated fault of link 0 between b1 and other nodes. Its ways are that to b1, and that from b1.
type injection struct {
	links     int
	near      []string // These nodes have the fault on their paths to b1.
	length    time.Duration
	downtimes []injectedDowntime
	dropped   [2]map[int]bool // Outside of downtimes, everything is lost in these intervals. Each has one probe.
}

type injectedDowntime struct {
	from, length time.Duration
	ways         [2]bool
}

// inject generates a fault.
func inject(seed uint64) injection {
	random := rand.New(rand.NewPCG(seed, 36))
	f := injection{links: 1 + int(seed%2), near: []string{"a1", "a2"}}
	if seed%4 == 3 { // Then a1 knows the fault only from bulletins.
		f.near = []string{"a2"}
	}

	for n := range 1 + random.IntN(3) {
		o := injectedDowntime{
			from:   f.length + 3*time.Second + time.Duration(random.IntN(3000))*time.Millisecond,
			length: time.Duration(12+random.IntN(60)) * interval,
			ways:   [][2]bool{{true, true}, {true, false}, {false, true}}[random.IntN(3)],
		}
		if n == 0 {
			o.length += time.Duration(3+random.IntN(10)) * time.Second
		}
		f.downtimes = append(f.downtimes, o)
		f.length = o.from + o.length
	}
	f.length += 5 * time.Second

	// Loss next to a downtime would prolong it.
	for way := range f.dropped {
		f.dropped[way] = map[int]bool{}
		loss := []float64{0, 0.07, 0.15}[random.IntN(3)]
		for n := range int(f.length / interval) {
			if random.Float64() < loss && !f.inDowntime(time.Duration(n)*interval, 4*interval, [2]bool{true, true}) {
				f.dropped[way][n] = true
			}
		}
	}
	return f
}

// inDowntime reports whether a downtime of one of some ways is near an instant.
func (f *injection) inDowntime(at, margin time.Duration, ways [2]bool) bool {
	for _, o := range f.downtimes {
		if at >= o.from-margin && at < o.from+o.length+margin && (ways[0] && o.ways[0] || ways[1] && o.ways[1]) {
			return true
		}
	}
	return false
}

// begin starts the fault now.
func (f *injection) begin(c *cluster) time.Time {
	begin := time.Now()
	ways := map[direction]int{}
	for _, name := range f.near {
		ways[direction{c.nodes[name].id, c.nodes["b1"].id, 0}] = 0
		ways[direction{c.nodes["b1"].id, c.nodes[name].id, 0}] = 1
	}

	c.setWeather(func(d direction) simnet.Link {
		at := time.Since(begin)
		way, faulty := ways[d]
		down := f.dropped[way][int(at/interval)] || f.inDowntime(at, 0, [2]bool{way == 0, way == 1})
		return simnet.Link{Delay: oneWay, Down: faulty && down}
	})
	return begin
}

// lost returns the number of probes that a way has lost.
func (f *injection) lost(way int) int {
	n := len(f.dropped[way])
	for _, o := range f.downtimes {
		if o.ways[way] {
			n += int(o.length / interval)
		}
	}
	return n
}

// threeNodes returns the corosync.conf of a1, a2 and b1.
func threeNodes(links int) string {
	return regexp.MustCompile(`(?s)\s*node \{[^}]*name: (b2|w1)[^}]*\}`).ReplaceAllString(corosynctest.StretchedConf(links), "")
}

// page returns a page of a node's agent.
func (c *cluster) page(node, path string) string {
	c.t.Helper()
	w := httptest.NewRecorder()
	c.nodes[node].Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/"+path, nil))
	if w.Code != http.StatusOK {
		_, main, _ := strings.Cut(w.Body.String(), "<main")
		c.t.Fatalf("%s on %s: status %d: %.300s", path, node, w.Code, main)
	}
	return w.Body.String()
}

// tableOf returns the texts of the cells of a table on a page, without its headings.
func tableOf(page, id string) (rows [][]string) {
	_, table, _ := strings.Cut(page, `<table id="`+id+`">`)
	table, _, _ = strings.Cut(table, "</table>")

	cell, tag := regexp.MustCompile(`<t[dh].*?>(.*?)</t[dh]>`), regexp.MustCompile(`<.*?>`)
	for line := range strings.Lines(table) {
		var row []string
		for _, m := range cell.FindAllStringSubmatch(line, -1) {
			row = append(row, tag.ReplaceAllString(m[1], ""))
		}
		if len(row) > 0 {
			rows = append(rows, row)
		}
	}
	return rows
}

// check compares the sheet on a page with the fault, which began at an instant.
func (f *injection) check(t *testing.T, page string, begin time.Time) {
	t.Helper()
	packets, downtimes := tableOf(page, "packets"), tableOf(page, "outages")
	if len(packets) == 0 || len(downtimes) != len(f.downtimes)+2 {
		t.Errorf("injected %+v, and the sheet has %q and %q", f.downtimes, downtimes, packets)
		return
	}

	lost := packets[len(packets)-1]
	towards := [2]string{"to B", "to A"}
	counts := [2]string{lost[1], lost[2]}
	if regexp.MustCompile(`<b>A</b><code>[^<]*</code><small>b1`).MatchString(page) {
		towards[0], towards[1] = towards[1], towards[0]
		counts[0], counts[1] = counts[1], counts[0]
	}

	var lostError float64
	for way, text := range counts {
		got, _ := strconv.Atoi(strings.ReplaceAll(text, ",", ""))
		want := f.lost(way)

		// The edge of a downtime can be off by a packet, which is more than 2 % of a small count.
		off := math.Abs(float64(got - want))
		if off > max(0.02*float64(want), float64(len(f.downtimes))) {
			t.Errorf("%d packets lost %s, want %d; injected %+v", got, towards[way], want, f.downtimes)
		}
		lostError = max(lostError, off/float64(max(want, 1)))
	}

	var timeError time.Duration
	for n, want := range f.downtimes {
		row := downtimes[n+1]
		direction := map[[2]bool]string{{true, true}: "both", {true, false}: towards[0], {false, true}: towards[1]}[want.ways]
		length, _ := time.ParseDuration(strings.ReplaceAll(row[3], " ", ""))
		from := begin.Add(want.from)

		worst := max(clockError(row[1], from), clockError(row[2], from.Add(want.length)), (length - want.length).Abs())
		if worst > 100*time.Millisecond || row[4] != direction {
			t.Errorf("outage %q, want %s for %v, %s", row, from.UTC().Format("15:04:05.00"), want.length, direction)
		}
		timeError = max(timeError, worst)
	}
	t.Logf("errors of %d outages: %v, %.1f %% of the lost packets", len(f.downtimes), timeError, 100*lostError)
}

// clockError returns the difference between a time of day in UTC and an instant.
func clockError(text string, want time.Time) time.Duration {
	got, err := time.Parse(time.DateTime, want.UTC().Format(time.DateOnly)+" "+text)
	if err != nil {
		return time.Hour
	}
	return got.Sub(want).Abs()
}

// TestSheetAgreesWithFault: the figures on the page of an incident are those of a generated fault, on every node.
func TestSheetAgreesWithFault(t *testing.T) {
	tier.Long(t)

	for _, seed := range tier.Series(t, 1, 1, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := inject(seed)
			inBubbleOf(t, threeNodes(f.links), func(*cluster) {}, func(c *cluster) {
				c.pass(time.Duration(seed%60*7) * time.Millisecond)
				begin := f.begin(c)
				c.pass(f.length + 15*time.Second)

				for name, n := range c.nodes {
					r := n.Report()
					if len(r.Incidents) == 0 {
						t.Fatalf("%s has no incident", name)
					}
					t.Log(name)
					f.check(t, c.page(name, view.IncidentLink(r.Incidents[0].Key, r.Incidents[0].Since)+"&report=provider"), begin)
				}
			})
		})
	}
}

// TestPastSurvivesRestart: a whole agent keeps the sheet of an ended incident, and notes a new corosync.conf and a new version.
func TestPastSurvivesRestart(t *testing.T) {
	tier.Long(t)

	dir := t.TempDir()
	prepare := func(c *cluster) {
		c.nodes["a1"].config.StateDir = dir
		c.nodes["a1"].config.Page = "https://a1:8412/"
		c.nodes["a1"].rebuild()
	}

	f := inject(1)
	conf := threeNodes(f.links)
	inBubbleOf(t, conf, prepare, func(c *cluster) {
		a1 := c.nodes["a1"]
		begin := f.begin(c)
		for end := begin.Add(10 * time.Minute); len(a1.Report().Past) == 0 && time.Now().Before(end); {
			c.pass(5 * time.Second)
		}
		r := a1.Report()
		if len(r.Past) == 0 || r.Page != a1.config.Page {
			t.Fatalf("page %q, open %v, ended %v", r.Page, r.Incidents, r.Past)
		}

		a1.setConf(strings.Replace(conf, "totem {", "totem {\n  token_warning: 60", 1), nil)
		c.pass(10 * time.Second)

		a1.stop()
		if err := <-a1.ended; err != nil {
			t.Fatal(err)
		}
		a1.config.Software = "newer"
		a1.rebuild()
		c.start(a1)
		c.pass(10 * time.Second)

		f.check(t, c.page("a1", view.IncidentLink(r.Past[0].Key, r.Past[0].Since)), begin)

		month := c.page("a1", "month")
		for _, want := range []string{"corosync.conf: totem.token_warning", "quorumwatch test → newer", `href="./incident/`} {
			if !strings.Contains(month, want) {
				t.Errorf("the month lacks %q:\n%s", want, month)
			}
		}
	})
}
