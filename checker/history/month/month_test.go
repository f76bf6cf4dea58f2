package month

import (
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/proxmox"

	_ "time/tzdata"
)

const token = 4 * time.Second

// ringOf returns a history with a point in every five minutes from an instant on. A negative gap means no data.
func ringOf(from time.Time, gap func(time.Time) time.Duration) func(history.Series, time.Time, time.Time, time.Duration) ([]history.Point, error) {
	return func(s history.Series, at, to time.Time, _ time.Duration) (points []history.Point, _ error) {
		for ; at.Before(to) && s == (history.Series{}); at = at.Add(fine) {
			if g := gap(at); g >= 0 && !at.Before(from) {
				points = append(points, history.Point{At: at, Length: checker.Seconds(fine), WorstGap: checker.Seconds(g), Token: checker.Seconds(token)})
			}
		}
		return points, nil
	}
}

func mustMake(t *testing.T, now time.Time, in Input) *Month {
	t.Helper()
	in.Report = checkertest.Report(now, checkertest.Healthy, 2, 1)

	m, err := Make(in)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestHours: each cell has the worst gap of its hour in a real history, in any zone and across a change of the clock.
func TestHours(t *testing.T) {
	now := time.Date(2026, 11, 3, 9, 40, 0, 0, time.UTC)
	random := rand.New(rand.NewPCG(1, 2))
	h := history.New(filepath.Join(t.TempDir(), "history.db"))
	defer h.Close()

	gaps := map[time.Time]time.Duration{}
	for at := now.Add(-32 * day); at.Before(now); at = at.Add(time.Duration(1+random.IntN(400)) * history.Step) {
		gaps[at] = time.Duration(random.IntN(4000)) * time.Millisecond
		h.Add(history.Series{}, history.Point{At: at, Length: checker.Seconds(history.Step), WorstGap: checker.Seconds(gaps[at])})
	}
	if err := h.Write(now); err != nil {
		t.Fatal(err)
	}

	const hour = "2006-01-02 15"
	for _, name := range []string{"UTC", "Europe/Berlin", "America/New_York", "Asia/Kathmandu"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		want := map[string]time.Duration{}
		for at, gap := range gaps {
			want[at.In(zone).Format(hour)] = max(want[at.In(zone).Format(hour)], gap)
		}

		m := mustMake(t, now.In(zone), Input{Points: h.Points})
		if len(m.Days) != days {
			t.Fatalf("%s: %d days", name, len(m.Days))
		}
		for _, d := range m.Days {
			for n, got := range d.Hours {
				cell := d.Begin.Format("2006-01-02 ") + time.Unix(int64(n)*3600, 0).UTC().Format("15")
				if gap, measured := want[cell]; got.Measured != measured || got.Gap.Duration() != gap {
					t.Errorf("%s, %s: %+v, want %v", name, cell, got, gap)
				}
			}
		}
	}
}

// TestVerdict: the comparison says "better" only with a day of data on both sides.
func TestVerdict(t *testing.T) {
	change := time.Date(2026, 12, 4, 10, 15, 0, 0, time.UTC)
	nightly := func(before, after time.Duration) func(time.Time) time.Duration {
		return func(at time.Time) time.Duration {
			switch {
			case at.Sub(change).Abs() < fine: // The change itself costs a token.
				return token
			case at.Hour() != 23 && at.Hour() != 0:
				return 50 * time.Millisecond
			case at.Before(change):
				return before
			}
			return after
		}
	}
	offAfterwards := func(at time.Time) time.Duration {
		if at.Sub(change) > time.Hour {
			return -1
		}
		return nightly(3*time.Second, 0)(at)
	}

	for name, c := range map[string]struct {
		gap  func(time.Time) time.Duration
		age  time.Duration
		want string
	}{
		"helped":           {nightly(3*time.Second, 0), 10 * day, "are better"},
		"harmed":           {nightly(0, 3*time.Second), 2 * day, "are worse"},
		"did nothing":      {nightly(3*time.Second, 2800*time.Millisecond), 3 * day, "the same"},
		"no night yet":     {nightly(3*time.Second, 3*time.Second), 12 * time.Hour, "too short"},
		"just now":         {nightly(3*time.Second, 0), time.Minute, "no figures"},
		"the agent is off": {offAfterwards, 3 * day, "too many gaps"},
	} {
		journal := Journal{Changes: []Change{{At: change, Config: true}}}
		m := mustMake(t, change.Add(c.age), Input{Points: ringOf(change.Add(-10*day), c.gap), Journal: journal})

		if got := m.Changes[0].Verdict(true); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q: %+v", name, got, c.want, m.Changes[0].Rows(true))
		}
		if name == "helped" && !strings.Contains(m.Lead(), "between 23:00 and 01:00 on 10 days, most recently on 4 December") {
			t.Error(m.Lead())
		}
	}
}

// TestPeriodsEndAtChanges: a change that was taken back is not judged by the days after that.
func TestPeriodsEndAtChanges(t *testing.T) {
	at := time.Date(2026, 12, 4, 10, 0, 0, 0, time.UTC)
	journal := Journal{Changes: []Change{
		{At: at, Config: true},
		{At: at.Add(10 * time.Minute), Config: true},
		{At: at.Add(day)},
		{At: at.Add(2*day + time.Hour), Config: true},
	}}
	m := mustMake(t, at.Add(10*day), Input{Points: ringOf(at.Add(-10*day), func(time.Time) time.Duration { return time.Millisecond }), Journal: journal})

	if x := m.Changes[0]; len(m.Changes) != 3 || len(x.Changes) != 2 || x.Length.Duration() != 2*day || x.Others != 1 {
		t.Errorf("%+v", m.Changes)
	}
}

// TestHeadlineNeedsData: a month with holes claims nothing about them.
func TestHeadlineNeedsData(t *testing.T) {
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	for want, gap := range map[string]func(time.Time) time.Duration{
		"The history has no data yet.":                                func(time.Time) time.Duration { return -1 },
		"The lowest token margin in 30 days was 75 % of the timeout.": func(time.Time) time.Duration { return time.Second },
		"in the 30 hours that were measured":                          func(at time.Time) time.Duration { return time.Duration(1 - 2*at.Hour()) },
	} {
		if got := mustMake(t, now, Input{Points: ringOf(time.Time{}, gap)}).Headline(); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestJobs(t *testing.T) {
	at := time.Date(2026, 12, 4, 10, 0, 0, 0, time.UTC)
	task := func(load proxmox.Load, from, to time.Duration) proxmox.Task {
		return proxmox.Task{Load: load, Start: at.Add(from * time.Minute), End: at.Add(to * time.Minute)}
	}
	tasks := []proxmox.Task{
		task(proxmox.Migration, 60, 62), task(proxmox.Migration, 4, 9), task(proxmox.Migration, 0, 3), task(proxmox.Replication, 0, 1),
		{Load: proxmox.Backup, Start: at},
	}

	journal, _ := Journal{}.WithTasks(tasks)
	if _, changed := journal.WithTasks(tasks); changed {
		t.Error("the same tasks are added again")
	}

	gap := func(t time.Time) time.Duration {
		return max(map[time.Time]time.Duration{at.Add(fine): token / 2}[t.UTC()], time.Millisecond)
	}
	jobs := mustMake(t, at.Add(day), Input{Points: ringOf(at, gap), Journal: journal}).Jobs
	if len(jobs) != 2 || jobs[0].Tasks != 2 || jobs[0].Share != 0.5 || !jobs[1].Measured || jobs[1].Gap.Duration() != time.Millisecond {
		t.Errorf("%+v", jobs)
	}
}

// TestChanges: the journal names what differs, and neither a secret nor what is merely unknown for a time.
func TestChanges(t *testing.T) {
	settings := func(text []byte) map[string]string {
		c, err := corosync.Parse("corosync.conf", strings.NewReader(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		return Settings(c)
	}
	before := []byte(corosynctest.StretchedConf(1))
	after := strings.Replace(string(corosync.RemoveNode(before, 0)), "totem {", "totem {\n  key: "+strings.Repeat("s3cret", 30), 1)

	var j Journal
	for _, s := range []Setup{
		{},
		{Settings: settings(before), Versions: map[string]string{"Corosync": "3.1.8", "libknet": ""}},
		{Versions: map[string]string{"Corosync": "", "libknet": "1.30"}},
		{Settings: settings(before), Versions: map[string]string{"Corosync": "3.1.9"}},
		{Settings: settings([]byte(after))},
	} {
		j, _ = j.WithSetup(time.Time{}, s, false)
	}

	if len(j.Changes) != 2 || !reflect.DeepEqual(j.Changes[0].Edits, []Edit{{"Corosync", "3.1.8", "3.1.9"}}) {
		t.Fatalf("%+v", j.Changes)
	}
	for _, e := range j.Changes[1].Edits {
		if !strings.HasPrefix(e.Name, "a1: ") || e.New != "" {
			t.Errorf("the removal of a1 has changed %+v", e)
		}
	}
}

// TestGlance: the days have the worst of the month's, and the closest call is the planted one, with the backup of its time.
func TestGlance(t *testing.T) {
	now := time.Date(2026, 11, 3, 9, 40, 0, 0, time.FixedZone("", 5*3600+1800))
	random := rand.New(rand.NewPCG(3, 4))
	recorded := now.Add(-20 * day)

	for range 3 {
		call := now.Add(-time.Duration(1+random.IntN(5000)) * fine)
		gap := func(at time.Time) time.Duration {
			if at.Equal(call) {
				return token * 3 / 4
			}
			return time.Duration(at.Unix()%1999) * time.Millisecond
		}
		in := Input{Points: ringOf(recorded, gap), Journal: Journal{Tasks: []Task{
			{Load: proxmox.Migration, Start: call.Add(-time.Hour), End: call.Add(-time.Minute)},
			{Load: proxmox.Backup, Start: call.Add(time.Minute), End: call.Add(time.Hour)},
		}}}
		whole := mustMake(t, now, in)

		in.Report = checkertest.Report(now, checkertest.Healthy, 2, 1)
		g, err := MakeGlance(in)
		if err != nil {
			t.Fatal(err)
		}

		if c := g.Closest; !c.At.Equal(call) || c.Margin() != "25 %" || !slices.Equal(c.Loads, []proxmox.Load{proxmox.Backup}) {
			t.Errorf("the closest call is %+v, want that of %v", c, call)
		}
		unrecorded := len(g.Days) - len(whole.Days)
		for n, d := range g.Days {
			var want Worst
			if n >= unrecorded {
				want = whole.Days[n-unrecorded].Worst()
			}
			if d.Missing = 0; d.Worst != want {
				t.Errorf("%v has %+v, want %+v", d.Begin, d.Worst, want)
			}
		}
	}
}

// TestTimeWithoutData: a pause of the agent and an unknown margin are missing time, and not a full margin.
func TestTimeWithoutData(t *testing.T) {
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	gap := func(at time.Time) time.Duration {
		switch age := now.Sub(at); {
		case age > 2*time.Hour && age <= 3*time.Hour:
			return 0
		case age > 10*time.Minute && age <= 30*time.Minute:
			return -1
		}
		return time.Second
	}

	m := mustMake(t, now, Input{Points: ringOf(now.Add(-5*time.Hour), gap)})
	hours := m.Days[0].Hours
	if hours[9].Measured || hours[10].Missing != 0 || hours[11].Missing.Duration() != 20*time.Minute {
		t.Errorf("the hours from 09:00 are %+v", hours[9:12])
	}
	if want := "The history has no data for 1.3 h"; !strings.Contains(m.Lead(), want) {
		t.Errorf("%q, want %q", m.Lead(), want)
	}
}

// TestIncidentWithoutHistory: an earlier release has lost the minutes before a fence, but has kept their incident.
func TestIncidentWithoutHistory(t *testing.T) {
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	since, ended := now.Add(-time.Hour), now.Add(-58*time.Minute)
	in := Input{
		Report: checkertest.Report(now, checkertest.Healthy, 2, 1),
		Points: func(_ history.Series, from, to time.Time, step time.Duration) ([]history.Point, error) {
			return ringOf(time.Time{}, func(time.Time) time.Duration { return time.Millisecond })(history.Series{}, from, to, step)
		},
		Incidents: []checker.Incident{{
			Key: "2", Cause: incident.Loss, Place: incident.Place{Side: []uint32{2}}, TokenLosses: 6,
			Since: since, Opened: since, LastEvidence: ended, Ended: ended,
		}},
	}

	g, err := MakeGlance(in)
	if err != nil || g.Closest.TokenLosses != 6 || g.Closest.Incident == nil {
		t.Errorf("the closest call is %+v, %v", g.Closest, err)
	}
	lines, err := MakeLines(in, now.Add(-2*time.Hour))
	if want := "had incidents for 2 min"; err != nil || !strings.Contains(lines.Answer(), want) || !strings.Contains(lines[0].Summary(), want) {
		t.Errorf("%q, %v; want %q", lines.Answer(), err, want)
	}
}
