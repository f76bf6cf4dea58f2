package pasted

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// deviceRun is one output of corosync-qdevice-tool -s or -sv (qdevices/qdevice-ipc-cmd.c, qdevice-net-ipc-cmd.c).
type deviceRun struct {
	line       int               // It begins here.
	values     map[string]string // These are its lines of the form "Name: value".
	configured []uint32
	open       bool // No other text has come since its last line.
}

var (
	deviceLine = lazyregexp.New(`^(Model|Node ID|(?:Sync )?HB interval|Configuration version|Configured node list|Heuristics(?: result)?|` +
		`Ring ID|Membership node list|Quorate|Quorum node list|Expected votes|Last poll call|Cluster name|QNetd host|Force IP version|` +
		`Connect timeout|VQ vote timer interval|TLS(?: active)?|Algorithm|(?:KAP )?Tie-breaker|Poll timer running|State|Connected since|` +
		`Echo reply received): ?(.*)$`)
	deviceNode = lazyregexp.New(`^\d+ Node ID = (\d+)(, State = )?`)
)

// addDevice reports whether the line belongs to a run of corosync-qdevice-tool.
func (r *reader) addDevice(number int, line string) bool {
	var run *deviceRun
	if n := len(r.devices); n > 0 && r.devices[n-1].open {
		run = r.devices[n-1]
	}

	if line == "Qdevice information" || run == nil && (line == "Qdevice-net information" || line == "Model: Net") {
		r.devices = append(r.devices, &deviceRun{line: number, values: map[string]string{}, open: true})
		return true
	}
	if run == nil {
		return false
	}

	switch value, node := deviceLine.FindStringSubmatch(line), deviceNode.FindStringSubmatch(line); {
	case value != nil && (run.values[value[1]] == "" || value[1] == "HB interval"): // Both sections have that one.
		run.values[value[1]] = value[2]
	case node != nil:
		if node[2] == "" {
			run.configured = append(run.configured, idsIn(node[1])...)
		}
	case line == "Qdevice-net information", strings.Trim(line, "-") == "":
	default:
		run.open = false
	}
	return run.open
}

// idsIn returns the node ids in a list such as "1, 2", each once.
func idsIn(list string) (ids []uint32) {
	for word := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseUint(strings.TrimSpace(word), 10, 32); err == nil && id != 0 && !slices.Contains(ids, uint32(id)) {
			ids = append(ids, uint32(id))
		}
	}
	return ids
}

// algorithms has the names in corosync.conf for those that the tool prints.
var algorithms = map[string]string{"Fifty-Fifty split": "ffsplit", "LMS": "lms"}

func (run *deviceRun) algorithm() string { return algorithms[run.values["Algorithm"]] }

// tieBreaker returns the value of quorum.device.net.tie_breaker, or "" for the default.
func (run *deviceRun) tieBreaker() string {
	text := run.values["Tie-breaker"]
	if id, named := strings.CutPrefix(text, "Node with node ID "); named && len(idsIn(id)) == 1 {
		return id
	}
	if text == "Node with highest node ID" {
		return "highest"
	}
	return ""
}

func (run *deviceRun) local() uint32 { return append(idsIn(run.values["Node ID"]), 0)[0] }

func (run *deviceRun) connected() bool { return run.values["State"] == "Connected" }

// votes reports whether the device votes for the node. Only -sv shows a vote that a connected server denies.
func (run *deviceRun) votes() bool {
	poll, shown := run.values["Last poll call"]
	return run.connected() && (!shown || strings.HasSuffix(poll, "(cast vote)"))
}

// describe says what the run shows of the connection.
func (run *deviceRun) describe() string {
	text := "the QDevice is connected"
	if !run.connected() {
		text = fmt.Sprintf("the QDevice is not connected (%.20s)", run.values["State"])
	}
	if algorithm := run.algorithm(); algorithm != "" {
		text += ", with " + algorithm
	}
	if strings.HasPrefix(run.values["Heuristics result"], "Fail") {
		text += "; the heuristics fail"
	}
	return fmt.Sprintf("line %d: %s", run.line, text)
}

// chooseDevices checks the runs of corosync-qdevice-tool. Without other output about votes, the answer starts from them.
func (s *Status) chooseDevices(runs []*deviceRun) error {
	for _, run := range runs {
		if run.values["State"] == "" {
			return cut(run.line, "corosync-qdevice-tool does not show the state of its connection")
		}
		s.devices = slices.DeleteFunc(s.devices, func(old *deviceRun) bool { return old.local() == run.local() })
		s.devices = append(s.devices, run)
	}
	if s.quorum != nil || len(s.devices) == 0 {
		return nil
	}

	run := s.devices[0]
	members := idsIn(run.values["Membership node list"])
	unlisted := func(id uint32) bool { return !slices.Contains(run.configured, id) }
	if !slices.Contains(members, run.local()) || slices.ContainsFunc(members, unlisted) {
		if len(s.links) > 0 || len(s.ha.nodes) > 0 {
			return nil
		}
		return &Error{Reason: run.describe() + ", but the output lacks its first section, or some of its nodes", Hint: hintComplete}
	}

	s.quorum = run.asQuorum(members, s.devices)
	return nil
}

// asQuorum returns what corosync-quorumtool would show, if each node has one vote. A member without a run of its own is
// taken to have the device's vote if this node has it; otherwise that is unknown.
func (run *deviceRun) asQuorum(members []uint32, all []*deviceRun) *quorumRun {
	q := &quorumRun{
		line: run.line, local: run.local(), count: len(members), ofDevice: run,
		values: map[string]string{"Name": run.values["Cluster name"], "Nodes": strconv.Itoa(len(members))},
		device: device{known: true, registered: true, votes: 1},
	}
	if run.algorithm() == "lms" {
		q.device.votes = max(1, len(run.configured)-1)
	}

	for _, id := range members {
		m := corosync.MemberVotes{ID: id, Votes: 1}
		switch i := slices.IndexFunc(all, func(o *deviceRun) bool { return o.local() == id }); {
		case i >= 0 && all[i].votes(), i < 0 && run.votes():
			m.Qdevice = "A,V,NMW"
		case i >= 0:
			m.Qdevice = "A,NV,NMW"
		}
		q.members = append(q.members, m)
	}

	expected, _ := strconv.Atoi(run.values["Expected votes"]) // Only -sv has it.
	q.Expected = cmp.Or(max(0, expected), len(run.configured)+q.device.votes)
	q.Known, q.Quorate = run.values["Quorate"] != "", run.values["Quorate"] == "Yes"
	return q
}

// deviceFails reports whether a run of corosync-qdevice-tool shows a node without the device's vote.
func (s *Status) deviceFails() bool {
	return slices.ContainsFunc(s.devices, func(run *deviceRun) bool { return !run.votes() })
}
