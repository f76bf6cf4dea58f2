package pasted

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// quorumRun is one output of pvecm status, pvecm nodes or corosync-quorumtool.
type quorumRun struct {
	line    int               // It begins here.
	values  map[string]string // These are its lines of the form "Name: value".
	rows    []string          // These are the rows of the table of members.
	inTable bool
	open    bool // No other text has come since its last line.
	headed  bool // It begins with pvecm's "Cluster information".

	// finish sets the remaining fields.
	corosync.QuorumStatus
	local   uint32                 // It is 0 if the output does not tell.
	count   int                    // This is the number of members.
	members []corosync.MemberVotes // It is empty without a table.
	device  device

	// onlyVotes is true if count is taken from the votes, because the run has no number of members.
	onlyVotes bool

	// ofDevice is the output of corosync-qdevice-tool that the run was made from, or nil.
	ofDevice *deviceRun
}

// device is what a run shows of a quorum device.
type device struct {
	known      bool // The output would show a device if there were one.
	registered bool
	removed    bool // It has a row, but no votes to give.
	votes      int  // These are its configured votes; 0 means unknown.
}

var (
	valueLine = lazyregexp.New(`^(Name|Config Version|Transport|Date|Quorum provider|Nodes|Node ID|Quorate|` +
		`Expected votes|Highest expected|Total votes|Quorum|Flags): ?(.*)$`)
	memberRow   = lazyregexp.New(`^(0x[0-9a-f]{8}|\d+) \d+ (?:(N?A,N?V,N?MW|NR) )?\S`)
	plainRow    = lazyregexp.New(`^\d+ \d+ (?:(?:N?A,N?V,N?MW|NR) )?\S+(?: \[[^]]*\]| \([^)]*\))*$`)
	deviceFlags = lazyregexp.New(` N?A,N?V,N?MW `)
	deviceVotes = lazyregexp.New(`\(votes (\d+)\)`)
)

// hasVotes reports whether the run has more than lines that any text may have.
func (run *quorumRun) hasVotes() bool {
	return len(run.rows) > 0 || run.values["Quorate"] != "" || run.values["Total votes"] != "" || run.values["Quorum provider"] != ""
}

// endTable notes that the rows of a table have ended.
func (r *reader) endTable() {
	if len(r.quorums) > 0 {
		r.quorums[len(r.quorums)-1].inTable = false
		r.quorums[len(r.quorums)-1].open = false
	}
}

// addQuorum reports whether the line belongs to a run. A run ends where a part of it comes a second time.
func (r *reader) addQuorum(number int, line string) bool {
	current := func(ended func(*quorumRun) bool) *quorumRun {
		if n := len(r.quorums); n == 0 || ended(r.quorums[n-1]) {
			r.quorums = append(r.quorums, &quorumRun{line: number, values: map[string]string{}})
		}
		return r.quorums[len(r.quorums)-1]
	}
	hasRows := func(run *quorumRun) bool { return len(run.rows) > 0 }
	inTable := len(r.quorums) > 0 && r.quorums[len(r.quorums)-1].inTable

	// Rows without their heading count if they follow the votes, or have what only rows have.
	afterVotes := len(r.quorums) > 0 && r.quorums[len(r.quorums)-1].open && r.quorums[len(r.quorums)-1].hasVotes()
	mayBeRow := inTable || afterVotes || deviceFlags.MatchString(line)

	switch m := valueLine.FindStringSubmatch(line); {
	case line == "Cluster information":
		current(func(*quorumRun) bool { return true }).headed = true

	case line == "Quorum information":
		// A name and a date before it belong to the run only if pvecm printed them.
		current(func(run *quorumRun) bool { return run.hasVotes() || !run.headed && run.values["Config Version"] == "" })

	case m != nil:
		run := current(func(run *quorumRun) bool {
			_, repeated := run.values[m[1]]
			return repeated || hasRows(run)
		})
		run.values[m[1]] = m[2]
		run.open = true

	case line == "Membership information", strings.HasPrefix(line, "Nodeid Votes"):
		current(hasRows).inTable = true

	case memberRow.MatchString(line) && (mayBeRow && plainRow.MatchString(line) || strings.HasPrefix(line, "0x")):
		run := current(func(run *quorumRun) bool { return hasRows(run) && !run.inTable })
		run.rows = append(run.rows, line)
		run.inTable = true

	case strings.Trim(line, "-") == "", strings.HasPrefix(line, "Unable to get node"):

	default:
		r.endTable()
		return false
	}

	return true
}

// finish reads the lines of the run, and checks that none is missing.
func (run *quorumRun) finish() error {
	if run.values["Quorum provider"] == "Not configured" {
		return &Error{run.line, "this Corosync has no quorum provider, so it counts no votes", "'quorumwatch lint' shows what its corosync.conf lacks"}
	}

	report, err := corosync.ParseQuorumTool(run.text())
	if err != nil {
		return &Error{run.line, err.Error(), hintComplete}
	}
	run.QuorumStatus = report.Quorum
	run.Known = run.values["Quorate"] != "" || run.values["Quorum"] != ""
	run.Quorate = run.Quorate && run.values["Quorate"] != "No"
	if run.values["Quorate"] == "" && run.values["Flags"] == "" && run.Quorum > 0 {
		run.Quorate = run.Total >= run.Quorum && !strings.Contains(run.values["Quorum"], "blocked")
	}
	run.local = report.Local
	run.count = report.Members

	_, hasFlags := run.values["Flags"]
	run.device.known = hasFlags || len(run.rows) > 0
	run.device.registered = slices.Contains(run.Flags, "Qdevice")

	if len(run.rows) > 0 {
		return run.finishTable()
	}
	if run.count <= 0 && (run.Total <= 0 || run.expectedOrMost() <= 0) {
		return run.tooShort()
	}
	if run.device.registered && run.count > 0 && run.count == run.expected() { // The members alone have all votes.
		run.device.registered, run.device.removed = false, true
	}
	if run.count <= 0 {
		// If a vote is missing, it is taken for that of the device, so that a dead device does not pass for a working one.
		run.onlyVotes = true
		run.count = run.Total
		if run.device.registered && run.Total >= run.expectedOrMost() {
			run.count = max(1, run.Total-1)
		}
	}

	return nil
}

// confirms reports whether a run that is too short to be used says no more than the links show: the node has quorum,
// and no vote of a node that they list is missing.
func (run *quorumRun) confirms(links []*linkRun) bool {
	countsMembers := len(run.rows) > 0 || run.count > 0 || run.Total > 0 && run.expectedOrMost() > 0
	if countsMembers || run.values["Quorate"] != "Yes" || len(links) == 0 {
		return false
	}
	return run.Total >= len(links[0].listed())
}

// tooShort returns the error for a run that counts no votes, with the little that it does show.
func (run *quorumRun) tooShort() error {
	const lacks = "it has neither the table of members, nor their number, nor the total votes with the expected or the needed ones"

	if run.values["Quorate"] == "No" {
		return &Error{run.line, "this node has no quorum, and the output is cut off before it shows why: " + lacks, hintComplete}
	}

	return cut(run.line, lacks)
}

// text returns the run as corosync-quorumtool prints it, in the parts that ParseQuorumTool reads.
func (run *quorumRun) text() []byte {
	var text strings.Builder
	text.WriteString("Quorate: No\n")
	for _, name := range []string{"Nodes", "Node ID", "Quorate", "Expected votes", "Highest expected", "Total votes", "Quorum", "Flags"} {
		if value, ok := run.values[name]; ok {
			text.WriteString(name + ": " + value + "\n")
		}
	}

	header := "Nodeid Votes Name"
	if slices.ContainsFunc(run.rows, func(row string) bool { return memberRow.FindStringSubmatch(row)[2] != "" }) {
		header = "Nodeid Votes Qdevice Name"
	}

	return []byte(text.String() + "Membership information\n" + header + "\n" + strings.Join(run.rows, "\n"))
}

// finishTable reads the table of members, and compares it with the numbers above it.
func (run *quorumRun) finishTable() error {
	if len(run.Votes) != len(run.rows) {
		return &Error{run.line, "the table of members has an invalid number", hintComplete}
	}

	votes := 0
	hasLocal, hasDeviceRow := false, false
	for i, row := range run.Votes {
		votes += row.Votes

		switch {
		case row.ID == 0:
			hasDeviceRow = true
			run.device.registered = true
			run.device.votes = row.Votes
			if m := deviceVotes.FindStringSubmatch(run.rows[i]); m != nil {
				run.device.votes, _ = strconv.Atoi(m[1]) // An overflow gives a number that Cluster refuses.
				run.device.removed = run.device.votes == 0
			}
			continue
		case run.has(row.ID):
			return &Error{run.line, "the table of members has node " + strconv.Itoa(int(row.ID)) + " twice", hintOne}
		case strings.HasSuffix(run.rows[i], "(local)"):
			hasLocal = true
			run.local = row.ID
		}

		run.device.registered = run.device.registered || strings.Contains(row.Qdevice, ",")
		run.members = append(run.members, row)
	}

	counted := run.count > 0
	switch {
	case counted && len(run.members) < run.count:
		return cut(run.line, "it counts %d nodes, but its table has %d", run.count, len(run.members))
	case counted && len(run.members) > run.count:
		return &Error{run.line, "the table of members has more rows than the output counts nodes", hintOne}
	case counted:
	case !hasLocal:
		return cut(run.line, "the table of members lacks the local node")
	case run.device.registered && !hasDeviceRow:
		return cut(run.line, "the table of members lacks its last row, that of the QDevice")
	case votes < run.Total:
		return cut(run.line, "it counts %d votes, but its table has %d", run.Total, votes)
	}
	run.count = len(run.members)
	run.device.registered = run.device.registered && !run.device.removed

	return nil
}

// has reports whether the table has a node.
func (run *quorumRun) has(id uint32) bool {
	return slices.ContainsFunc(run.members, func(m corosync.MemberVotes) bool { return m.ID == id })
}

// ids returns the nodes in the table.
func (run *quorumRun) ids() (ids []uint32) {
	for _, m := range run.members {
		ids = append(ids, m.ID)
	}
	return ids
}

// date returns when the tool ran, or the zero time.
func (run *quorumRun) date() time.Time {
	at, _ := time.Parse("Mon Jan 2 15:04:05 2006", run.values["Date"])
	return at
}

// agrees reports whether two runs show the same state, as far as both show it.
func (run *quorumRun) agrees(other *quorumRun) bool {
	same := func(m corosync.MemberVotes) bool {
		return slices.ContainsFunc(other.members, func(o corosync.MemberVotes) bool { return o.ID == m.ID && o.Qdevice == m.Qdevice })
	}
	sameMembers := len(other.members) == 0 || !slices.ContainsFunc(run.members, func(m corosync.MemberVotes) bool { return !same(m) })
	sameVotes := !run.Known || !other.Known || run.Quorate == other.Quorate && run.Total == other.Total && run.Expected == other.Expected

	return (run.count == other.count || run.onlyVotes || other.onlyVotes) && sameMembers && sameVotes
}

// otherHost reports whether the first members of two runs have different addresses.
func (run *quorumRun) otherHost(other *quorumRun) bool {
	if len(run.members) == 0 || len(other.members) == 0 {
		return false
	}
	a, errA := netip.ParseAddr(run.members[0].Name)
	b, errB := netip.ParseAddr(other.members[0].Name)
	return errA == nil && errB == nil && a != b
}

// chooseQuorum selects the run that the answer starts from.
func (s *Status) chooseQuorum(runs []*quorumRun, links []*linkRun) error {
	var states []*quorumRun // These have no member in common.

	for _, run := range runs {
		switch err := run.finish(); {
		case err != nil && run.confirms(links):
			s.Note("line %d shows that the cluster has quorum, with %s, but not how many it needs", run.line, format.Count(run.Total, "vote"))
			continue
		case err != nil:
			return err
		}
		for _, other := range runs {
			if a, b := run.values["Name"], other.values["Name"]; a != "" && b != "" && a != b {
				return &Error{other.line, "the text has output of two clusters, " + strconv.Quote(a) + " and " + strconv.Quote(b), "keep that of one"}
			}
		}

		var err error
		if states, err = s.merge(states, run); err != nil {
			return err
		}
	}
	if len(states) == 0 {
		return nil
	}

	// After a split, the partition with quorum is the one that runs the guests.
	best := max(0, slices.IndexFunc(states, func(run *quorumRun) bool { return run.Quorate }))
	s.quorum = states[best]
	for i, run := range states {
		if i == best {
			continue
		}
		if run.Quorate {
			return &Error{run.line, "two partitions claim quorum: this is a split brain, or the output is from different times",
				"if it is from one moment, stop one partition now; otherwise " + hintOne}
		}
		s.apart = append(s.apart, run.ids()...)
	}

	return nil
}

// merge adds a run to states. Of runs that have a member in common, it keeps the newest.
func (s *Status) merge(states []*quorumRun, run *quorumRun) ([]*quorumRun, error) {
	var kept []*quorumRun

	for _, old := range states {
		tables := len(old.members) > 0 && len(run.members) > 0
		if tables && !slices.ContainsFunc(run.ids(), old.has) {
			kept = append(kept, old)
			continue
		}

		if run.count == 1 && old.count == 1 && run.otherHost(old) {
			s.outside = append(s.outside, fmt.Sprintf("%.60s is a cluster of its own (line %d)", run.members[0].Name, run.line))
			return states, nil
		}

		if run.agrees(old) {
			if len(old.values)+len(old.rows) > len(run.values)+len(run.rows) {
				run = old
			}
			continue
		}

		dated := !old.date().IsZero() && !run.date().IsZero() && !old.date().Equal(run.date())
		switch {
		case dated && old.date().After(run.date()):
			s.Note("the runs on lines %d and %d differ; the newer one, on line %d, is used", old.line, run.line, old.line)
			return states, nil
		case dated, old.local != 0 && old.local == run.local:
			s.Note("the runs on lines %d and %d differ; the later one, on line %d, is used", old.line, run.line, run.line)
		default:
			return nil, &Error{run.line, "this run contradicts the one on line " + strconv.Itoa(old.line) + ", and nothing shows which is newer", hintOne}
		}
	}

	return append(kept, run), nil
}
