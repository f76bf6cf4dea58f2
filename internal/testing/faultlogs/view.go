package faultlogs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

// View is what somebody passes on of a run.
type View struct {
	Name string

	// Files has the content of each file by its name.
	Files map[string]string
}

// entry is a line without the header of its daemon.
type entry struct {
	at                   time.Time
	program, level, text string
}

var (
	corosyncHeader = regexp.MustCompile(`^(\w+ \d+ [\d:.]+) \[\d+\] \S+ corosync (\w+) +(.*)`)
	deviceHeader   = regexp.MustCompile(`^\w+ \d+ [\d:]+ (\w+) +(.*)`)
	pmxcfsLevel    = regexp.MustCompile(`^\[\w+\] (\w+): `)
)

// entries returns the lines of a host, with the times that the views give them.
func (r Run) entries(host string) (out []entry) {
	for _, line := range r.Logs[host] {
		if m := corosyncHeader.FindStringSubmatch(line.Text); m != nil {
			at, _ := time.Parse("2006 Jan 02 15:04:05.000", line.At.Format("2006 ")+m[1])
			if line.At.Sub(at).Abs() > time.Minute { // The machine's zone is not UTC.
				at = line.At
			}
			out = append(out, entry{r.clock(at), line.Program, m[2], "  " + m[3]})
		} else if m := deviceHeader.FindStringSubmatch(line.Text); m != nil {
			out = append(out, entry{r.clock(line.At), line.Program, m[1], m[2]})
		} else if m := pmxcfsLevel.FindStringSubmatch(line.Text); m != nil {
			out = append(out, entry{r.clock(line.At), line.Program, m[1], line.Text})
		} else if !strings.HasPrefix(line.Program, "corosync") {
			out = append(out, entry{r.clock(line.At), line.Program, line.Level, line.Text})
		}
	}
	return out
}

// The forms of journalctl -o short-iso-precise and short-iso.
const (
	precise      = "2006-01-02T15:04:05.000000Z07:00"
	wholeSeconds = time.RFC3339
)

// view writes the logs as journalctl does. choose returns the lines of a host that are passed on.
func (r Run) view(name, layout string, withConf bool, choose func(host string, all []entry) []entry) View {
	v := View{Name: name, Files: map[string]string{}}
	for _, host := range r.hosts() {
		var text strings.Builder
		for _, e := range choose(host, r.entries(host)) {
			if e.program == journalctl {
				fmt.Fprintln(&text, e.text)
				continue
			}
			fmt.Fprintf(&text, "%s %s %s: %s\n", e.at.Format(layout), host, e.program, e.text)
		}
		if text.Len() > 0 {
			v.Files[host+".log"] = text.String()
		}
	}
	if withConf {
		v.Files["corosync.conf"] = r.Conf
	}
	return v
}

func (r Run) hosts() []string { return slices.Sorted(maps.Keys(r.Logs)) }

func everything(_ string, all []entry) []entry { return all }

// Whole returns the logs of all nodes, as the manual asks for them: in whole seconds, and with corosync.conf.
func (r Run) Whole() View { return r.view("whole", wholeSeconds, true, everything) }

// Views returns parts of a run: the logs of some nodes, their beginnings or ends, their warnings, and logs with clocks
// that differ. Each round draws other parts.
func (r Run) Views(random *rand.Rand, rounds int) []View {
	views := []View{r.view("precise", precise, true, everything), r.view("without corosync.conf", wholeSeconds, false, everything)}
	add := func(name string, choose func(host string, all []entry) []entry) {
		layout := []string{precise, wholeSeconds}[random.IntN(2)]
		views = append(views, r.view(fmt.Sprintf("%s #%d", name, len(views)), layout, random.IntN(3) > 0, choose))
	}
	only := func(keep func(host string, e entry) bool) func(string, []entry) []entry {
		return func(host string, all []entry) []entry {
			return slices.DeleteFunc(all, func(e entry) bool { return !keep(host, e) })
		}
	}

	add("warnings", only(func(_ string, e entry) bool { return e.level != "notice" && e.level != "info" }))
	for _, one := range r.hosts() {
		add("only "+one, only(func(host string, _ entry) bool { return host == one }))
	}

	from, to := r.Faults[0].From, r.Faults[len(r.Faults)-1].To.Add(2*time.Second)
	for range rounds {
		some := shuffled(random, r.hosts())
		some = some[:1+random.IntN(max(1, len(some)-1))]
		add("some nodes", only(func(host string, _ entry) bool { return slices.Contains(some, host) }))

		moment := r.clock(from.Add(time.Duration(random.Int64N(int64(to.Sub(from))))))
		add("until a moment", only(func(_ string, e entry) bool { return e.at.Before(moment) }))
		add("since a moment", only(func(_ string, e entry) bool { return e.at.After(moment) }))
		add("first lines", func(_ string, all []entry) []entry { return all[:random.IntN(len(all)+1)] })
		add("last lines", func(_ string, all []entry) []entry { return all[random.IntN(len(all)+1):] })

		add("clocks differ", func(_ string, all []entry) []entry {
			ahead := []time.Duration{0, 0, 700 * time.Millisecond, -4 * time.Second, 95 * time.Second, -2 * time.Hour}[random.IntN(6)]
			for i := range all {
				all[i].at = all[i].at.Add(ahead)
			}
			return all
		})
	}
	return views
}

func shuffled[T any](random *rand.Rand, all []T) []T {
	all = slices.Clone(all)
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// Explain returns the answer to a view, or nil if it has no line.
func (v View) Explain() (*explain.Report, error) {
	var l explain.Logs
	for _, name := range slices.Sorted(maps.Keys(v.Files)) {
		if _, err := l.Read(name, strings.NewReader(v.Files[name]), time.Now()); err != nil {
			return nil, err
		}
	}
	if l.Lines() == 0 {
		return nil, nil
	}
	return l.Explain(), nil
}
