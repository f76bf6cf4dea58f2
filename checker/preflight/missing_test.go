package preflight

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// commandsOf returns the single commands of some lines for a shell.
func commandsOf(lines ...string) (all []string) {
	for _, line := range lines {
		if line != "" {
			all = append(all, strings.Split(line, " && ")...)
		}
	}

	return all
}

func stepCommands(a *Answer) (all []string) {
	for _, step := range a.Steps {
		all = append(all, commandsOf(step.Command)...)
	}

	return all
}

// onlyLooks reports whether a command changes nothing.
func onlyLooks(command string) bool {
	return strings.HasPrefix(command, "ha-manager status") || strings.HasPrefix(command, "sleep ")
}

// holdTo checks an answer that lacked an input against the one that had it. names matches the words for what is missing.
// It reports whether the input made a difference.
func holdTo(t *testing.T, whole, partial *Answer, names string) (differs bool) {
	t.Helper()

	said := partial.Reason
	for _, c := range partial.Checks {
		if accepted := c.Mark == Unseen && (c.Topic == "ceph" || c.Topic == topicUnknown); c.Mark == Condition || accepted {
			said += "\n" + c.Text
		}
	}

	differs = partial.Verdict != whole.Verdict || partial.Next != whole.Next
	switch {
	case partial.Verdict == Yes && whole.Verdict != Yes:
		t.Errorf("%s is a plain yes in place of: %s %s", partial.Headline, whole.Headline, whole.Obstacle())
	case differs && !regexp.MustCompile(names).MatchString(said):
		t.Errorf("%s\n%s\nlacks %q, and replaces: %s %s", partial.Headline, said, names, whole.Headline, whole.Next)
	}

	// A no has no commands to compare with.
	known := commandsOf(whole.Next, whole.Afterwards)
	for _, command := range commandsOf(partial.Next, partial.Afterwards) {
		asked := strings.Contains(command, "node-maintenance") && (whole.Verdict == No || slices.Contains(known, strings.Replace(command, "enable", "disable", 1)))
		if !slices.Contains(known, command) && !asked && !bringsBack(partial, command) {
			t.Errorf("only without the input, the answer proposes %q", command)
		}
	}

	if steps := stepCommands(partial); len(steps) > 0 && steps[0] != checkDisarm {
		for _, command := range steps {
			if !slices.Contains(stepCommands(whole), command) && !onlyLooks(command) {
				t.Errorf("only without the input, a step is %q", command)
			}
		}
	}

	return differs
}

// bringsBack reports whether a command undoes one of the migrations that an answer prints, as the end of maintenance would.
func bringsBack(a *Answer, command string) bool {
	guest := command[:strings.LastIndex(command, " ")+1]
	moves := func(c NodeCommand) bool {
		return c.Node == "" && (command == awaitOnline || strings.Contains(c.Command, guest))
	}

	return (command == awaitOnline || strings.HasPrefix(command, "ha-manager migrate ")) && slices.ContainsFunc(a.Commands, moves)
}

// refusing is a root directory in which the files that match a pattern cannot be read.
type refusing struct {
	fs.FS
	pattern string
}

func (r refusing) Open(name string) (fs.File, error) {
	if matches, _ := path.Match(r.pattern, name); matches {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}

	return r.FS.Open(name)
}

// fileLoss takes something away from the files of a node.
type fileLoss func(fstest.MapFS) fs.FS

func unreadable(pattern string) fileLoss {
	return func(host fstest.MapFS) fs.FS { return refusing{host, "etc/pve/" + pattern} }
}

// rewritten replaces what an expression matches in the files of a pattern.
func rewritten(pattern, expression, replacement string) fileLoss {
	return func(host fstest.MapFS) fs.FS {
		for name, file := range host {
			if matches, _ := path.Match("etc/pve/"+pattern, name); matches {
				host[name] = &fstest.MapFile{Data: regexp.MustCompile(expression).ReplaceAll(file.Data, []byte(replacement))}
			}
		}

		return host
	}
}

func emptied(pattern string) fileLoss { return rewritten(pattern, `(?s).+`, "") }

// proxmoxInputs is all that an answer takes from Proxmox VE, and each way to lack it. names matches the words for that.
var proxmoxInputs = []struct {
	name     string
	files    fileLoss
	snapshot func(*proxmox.Snapshot)
	names    string
}{
	{name: "no reading yet", snapshot: func(s *proxmox.Snapshot) { *s = proxmox.Snapshot{} }, names: "not read Proxmox VE yet"},
	{name: "an old reading", snapshot: func(s *proxmox.Snapshot) { s.At = s.At.Add(time.Minute) }, names: "out of date"},
	{name: "a reading that was kept", snapshot: func(s *proxmox.Snapshot) { s.Origins[proxmox.PartQuorum] = proxmox.Origin{} }, names: "out of date"},
	{name: "only the API", snapshot: onlyAPI, names: "(storages and HA|ceph.conf) was not read"},
	{name: "a token that sees no guests", snapshot: narrowToken, names: "list of guests was not read"},
	{name: "the version of HA", snapshot: func(s *proxmox.Snapshot) { s.HAVersion = "" }},

	{name: "members", files: unreadable(".members"), names: "HA's status was not read"},
	{name: "the manager's status", files: unreadable("ha/manager_status"), names: "HA's status was not read"},
	{name: "half of it", files: rewritten("ha/manager_status", `(?s).{20}$`, ""), names: "HA's status was not read"},
	{name: "an empty one", files: emptied("ha/manager_status"), names: "manager has left no status"},
	{name: "a new state of guests", files: rewritten("ha/manager_status", `"(started|freeze)"`, `"new"`), names: "a guest in a state"},
	{name: "a new state of nodes", files: rewritten("ha/manager_status", `"online"`, `"new"`), names: "a node in a state"},
	{name: "the status of an LRM", files: unreadable("nodes/n2/lrm_status"), names: "status of an LRM"},
	{name: "a new state of LRMs", files: rewritten("nodes/*/lrm_status", `"state": ?"\w+"`, `"state":"new"`), names: "status of an LRM"},

	{name: "the list of guests", files: unreadable(".vmlist"), names: "list of guests was not read"},
	{name: "an empty list", files: emptied(".vmlist"), names: "list of guests was not read"},
	{name: "which guests run", files: unreadable(".rrd"), names: "pvestatd|cannot migrate|would stop"},
	{name: "all configurations", files: unreadable("nodes/*/*/*.conf"), names: "not read the configuration of"},
	{name: "some of them", files: unreadable("nodes/*/*/*[036].conf"), names: "not read the configuration of"},

	{name: "HA's guests", files: unreadable("ha/resources.cfg"), names: "storages and HA was not read"},
	{name: "rules", files: unreadable("ha/rules.cfg"), names: "storages and HA was not read"},
	{name: "groups", files: unreadable("ha/groups.cfg"), names: "storages and HA was not read"},
	{name: "a new kind of rule", files: rewritten("ha/rules.cfg", `\w+-affinity:`, "new:"), names: "a kind of rule"},
	{name: "storages", files: unreadable("storage.cfg"), names: "storages and HA was not read"},
	{name: "no storages", files: emptied("storage.cfg"), names: "storage.cfg lacks"},
	{name: "one storage", files: rewritten("storage.cfg", `(?m)^(rbd|nfs): `, "$1: other-"), names: "storage.cfg lacks"},
	{name: "a new kind of storage", files: rewritten("storage.cfg", `(?m)^(rbd|nfs):`, "new:"), names: "that kind of storage"},
	{name: "replication", files: unreadable("replication.cfg"), names: "storages and HA was not read"},
	{name: "mappings", files: unreadable("mapping/*"), names: "storages and HA was not read"},
	{name: "datacenter.cfg", files: unreadable("datacenter.cfg"), names: "storages and HA was not read"},
	{name: "a new policy", files: rewritten("datacenter.cfg", `shutdown_policy=\w+`, "shutdown_policy=new"), names: "shutdown_policy that"},
	{name: "ceph.conf", files: unreadable("ceph.conf"), names: "ceph.conf was not read"},
}

func onlyAPI(s *proxmox.Snapshot) {
	s.Placement, s.GuestGroups, s.HAVersion = nil, nil, ""
	s.Views = []proxmox.View{{Source: proxmox.FromAPI}}
}

func narrowToken(s *proxmox.Snapshot) {
	onlyAPI(s)
	s.Guests, s.Origins[proxmox.PartGuests] = nil, proxmox.Origin{}
}

// TestWithoutProxmoxInput takes each input away from generated clusters, whose true answers TestRecordedManager checks.
func TestWithoutProxmoxInput(t *testing.T) {
	all := readRecording(t)
	random := rand.New(rand.NewPCG(tier.Seed(t, 49), 0))

	for _, k := range random.Perm(len(all))[:tier.Pick(t, 8, 40, len(all))] {
		c := &all[k]
		version := []string{"4.0.7", "5.2.0"}[random.IntN(2)]
		ignoreGuests := random.IntN(2) == 0

		ask := func(t *testing.T, pve *proxmox.Snapshot) (answers []*Answer) {
			s := c.stateOf(t, pve)
			s.IgnoreGuests = ignoreGuests
			for _, q := range []Question{stop(c.Stop...), stop(c.Nodes...)} {
				a, _ := answer(t, s, q)
				answers = append(answers, a)
			}

			return answers
		}

		pve := read(t, c.host(t))
		if pve.HAVersion = version; pve.Placement.Disarm != "" {
			version = "5.2.0"
		}
		whole := ask(t, &pve)

		for _, input := range proxmoxInputs {
			t.Run(fmt.Sprint(c.Seed, "/", input.name), func(t *testing.T) {
				lacking := pve
				if input.files != nil {
					lacking = read(t, input.files(c.host(t)))
					lacking.HAVersion = version
				} else {
					input.snapshot(&lacking)
				}

				for i, partial := range ask(t, &lacking) {
					holdTo(t, whole[i], partial, input.names)
				}
			})
		}
	}
}

// reportInputs is all else that an answer takes from a report, with what an agent reports in its place.
var reportInputs = []struct {
	name  string
	lose  func(*checker.Report)
	names string
}{
	{"a current report", func(r *checker.Report) { r.At = now.Add(-time.Minute) }, "report is .* old"},
	{"its age", func(r *checker.Report) { r.At = now.Add(time.Minute) }, "age is unknown"},
	{"the members", func(r *checker.Report) { r.Standing.Present = nil }, "state of the cluster is unknown"},
	{"the margin", func(r *checker.Report) { r.Margin = checker.Margin{} }, "not known yet how long Corosync waits"},
	{"the paths between other nodes", losePaths, "not measured|nobody measures|unknown"},
	{"the device's votes", loseDevice, "QDevice is unknown"},
	{"the site of a node", func(r *checker.Report) { r.Cluster.Nodes[1].Site = "" }, "site of a2 is unknown"},
	{"the interfaces", func(r *checker.Report) { r.Standing.Cabling, r.Standing.Ports = nil, nil }, "cannot see what else"},
	{"the port of link 1", losePort, "port of link 1 is unknown"},
	{"the port of the device", func(r *checker.Report) { r.Standing.Cabling = &checker.Cabling{} }, "path to the QDevice uses"},
	{"Ceph's monitors", loseCeph, "affects Ceph"},
	{"the sizes of guests", func(r *checker.Report) { r.HA.Placement.Demands = nil }, "Not checked: the configuration"},
	{"what nodes offer", func(r *checker.Report) { r.HA.Placement.Offers = nil }, "Not checked: memory"},
	{"HA's health", loseHA, "HA's status was not read"},
}

func losePaths(r *checker.Report) {
	p := r.Standing.Present
	p.Down, p.Failing = nil, nil
	for _, l := range r.Cluster.Links {
		p.Unobserved = append(p.Unobserved, whatif.Pairs{Link: l.Number, Node: 2, Peers: []uint32{3, 4}}, whatif.Pairs{Link: l.Number, Node: 3, Peers: []uint32{4}})
	}
}

func loseDevice(r *checker.Report) {
	if p := r.Standing.Present; r.Device != nil {
		p.NoDevice, p.DeviceUnknown = nil, []uint32{2, 3, 4}
	}
}

func losePort(r *checker.Report) {
	r.Standing.Ports = nil
	r.Standing.Cabling = &checker.Cabling{DeviceKnown: true, UnknownLinks: []int{1}}
}

func loseCeph(r *checker.Report) {
	r.Standing.Ceph = nil
	r.Proxmox.Missing = []proxmox.Missing{{Topic: proxmox.TopicCeph, Text: "ceph.conf was not read"}}
}

func loseHA(r *checker.Report) {
	r.HA, r.Standing.State = nil, checker.Safe
	r.Proxmox.Missing = []proxmox.Missing{{Topic: proxmox.TopicHA, Text: "HA's status was not read"}}
}

// troubled returns the report of four nodes with some faults that only one input shows.
func troubled(seed uint64) *checker.Report {
	random := rand.New(rand.NewPCG(seed, 0))
	sometimes := func() bool { return random.IntN(5) == 0 }

	r := checkertest.Cluster{Nodes: 4, Sites: 2, Links: 2, Device: random.IntN(2) == 0}.Report(now, checkertest.Healthy)
	s := movable(r).Standing

	pair := []whatif.Pairs{{Link: random.IntN(2), Node: uint32(2 + random.IntN(2)), Peers: []uint32{4}}}
	if sometimes() {
		s.Present.Down = pair
	} else if sometimes() {
		s.Present.Failing = pair
	}
	if r.Device != nil && sometimes() {
		s.Present.NoDevice = []uint32{2, 3, 4}
	}
	if r.Device != nil && sometimes() {
		s.Cabling.DeviceLinks = []int{random.IntN(2)}
	}
	if sometimes() {
		s.Ports = []whatif.Port{{Name: "eno1", Node: 1, Links: []int{0, 1}}}
	}
	if sometimes() {
		s.Ceph = &whatif.Ceph{Monitors: []whatif.Monitor{{Node: "a1"}, {Node: "a2"}, {Node: "b1"}}}
	}
	if sometimes() {
		r.Margin.TenMin = 0.2
	}
	if sometimes() {
		s.State, s.Ground, r.HA.Placement.NoManager = checker.AtRisk, checker.ReasonHA, true
	}

	return r
}

// TestWithoutReportInput takes each input away from generated reports, and asks each kind of question.
func TestWithoutReportInput(t *testing.T) {
	questions := []Question{stop("a1"), stop("b1", "b2"), {Site: "a"}, {Link: "0"}, {Link: "1", At: "b2"}, {Device: true}}

	ask := func(t *testing.T, r *checker.Report) (answers []*Answer) {
		s, err := FromReport(confOf(t, r, r.Device != nil), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}
		s.Judge = calm

		for _, q := range questions {
			if !q.Device || r.Device != nil {
				a, _ := answer(t, s, q)
				answers = append(answers, a)
			}
		}

		return answers
	}

	first := tier.Seed(t, 49)
	mattered := map[string]bool{}

	for seed := first; seed < first+uint64(tier.Pick(t, 6, 20, 1000)); seed++ {
		whole := ask(t, troubled(seed))

		for _, input := range reportInputs {
			t.Run(fmt.Sprint(seed, "/", input.name), func(t *testing.T) {
				r := troubled(seed)
				input.lose(r)

				for i, partial := range ask(t, r) {
					mattered[input.name] = holdTo(t, whole[i], partial, input.names) || mattered[input.name]
				}
			})
		}
	}

	for _, input := range reportInputs {
		if !mattered[input.name] {
			t.Errorf("no case depends on %s", input.name)
		}
	}
}

// TestIgnoreGuestsWithoutFiles: an agent that never reads /etc/pve gives a script its yes, and says what it has not seen.
func TestIgnoreGuestsWithoutFiles(t *testing.T) {
	lacks := func(topics ...proxmox.Topic) *checker.ProxmoxView {
		view := &checker.ProxmoxView{}
		for _, topic := range topics {
			view.Missing = append(view.Missing, proxmox.Missing{Topic: topic, Text: "it was not read"})
		}

		return view
	}
	onlyCounts := func(r *checker.Report, managed int) {
		r.HA.Placement, r.HA.GuestGroups = nil, nil
		for i := range r.Standing.Next {
			r.Standing.Next[i].Now.Managed = managed
		}
	}

	for name, c := range map[string]struct {
		lose func(*checker.Report)
		want Verdict
	}{
		"proxmox.files: never": {func(r *checker.Report) { r.HA, r.Proxmox = nil, lacks(proxmox.TopicHA, proxmox.TopicCeph) }, Yes},
		"only the API": {func(r *checker.Report) {
			onlyCounts(r, 0)
			r.Proxmox = lacks(proxmox.TopicPlacement, proxmox.TopicCeph)
		}, Yes},
		"and guests of HA": {func(r *checker.Report) {
			onlyCounts(r, 1)
			r.Proxmox = lacks(proxmox.TopicPlacement, proxmox.TopicCeph)
		}, Conditional},
		"one file is missing":  {loseHA, Conditional},
		"ceph.conf is missing": {loseCeph, Conditional},
	} {
		r := checkertest.Cluster{Nodes: 5, Sites: 2, Links: 2}.Report(now, checkertest.Healthy)
		c.lose(r)

		s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}
		if a, _ := answer(t, s, stop("a1")); a.Verdict != Conditional {
			t.Errorf("%s, without the flag: %s", name, a.Headline)
		}

		s.IgnoreGuests = true
		a, _ := answer(t, s, stop("a1"))
		saysUnseen := slices.ContainsFunc(a.Checks, func(c Check) bool { return c.Topic == "guests" && c.Mark == Unseen })
		if a.Verdict != c.want || a.Verdict == Yes && !saysUnseen {
			t.Errorf("%s: %s\n%v", name, a.Headline, a.Checks)
		}
	}
}
