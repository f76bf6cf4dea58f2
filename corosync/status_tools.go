package corosync

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// QuorumReport is the output of corosync-quorumtool -s.
type QuorumReport struct {
	Local   uint32 // this node's id
	Members int    // how many nodes are in the membership
	Ring    RingID // Rep is 0 where no votequorum runs: the tool then prints the sequence alone
	Quorum  QuorumStatus
}

// ParseQuorumTool reads `corosync-quorumtool -s` (with -i, -H or a qdevice too). Corosync 3.0 to 3.1.10:
//
//	Quorum information
//	------------------
//	Date:             Sat Nov 21 04:44:25 2026
//	Quorum provider:  corosync_votequorum
//	Nodes:            3
//	Node ID:          1                     (-H: 0x00000001)
//	Ring ID:          1.9                   (both parts hexadecimal; without votequorum: 9)
//	Quorate:          Yes
//
//	Votequorum information                  (absent without votequorum)
//	----------------------
//	Expected votes:   3
//	Highest expected: 3
//	Total votes:      3
//	Quorum:           2                     (not quorate: 2 Activity blocked)
//	Flags:            Quorate
//
//	Membership information
//	----------------------
//	    Nodeid      Votes Name              (qdevice: Nodeid Votes Qdevice Name; no votequorum: Nodeid Name)
//	         1          1 pve1 (local)
//	         2          1    A,V,NMW pve2   (after 3.1.10 extra information may follow the name in brackets)
//	         0          1            Qdevice
//
// The tool's exit status is 0 when quorate, 2 when not, 1 on errors. The report is of the last membership that
// finished: during gather and recovery it is still the old one. An output without the lines "Quorate:" and "Quorum:" is an error.
func ParseQuorumTool(out []byte) (r QuorumReport, err error) {
	values, table, _ := strings.Cut(string(out), "Membership information")
	q := &r.Quorum
	for line := range strings.Lines(values) {
		name, value, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		switch value = strings.TrimSpace(value); name {
		case "Quorum provider":
			if value != "Not configured" {
				q.Provider = value
			}
		case "Nodes":
			r.Members, err = strconv.Atoi(value)
		case "Node ID":
			r.Local, err = parseNodeID(value)
		case "Ring ID":
			r.Ring, err = ParseRingID(value)
		case "Quorate":
			q.Known, q.Quorate = true, value == "Yes"
		case "Expected votes":
			q.Expected, err = strconv.Atoi(value)
		case "Highest expected":
			q.HighestExpected, err = strconv.Atoi(value)
		case "Total votes":
			q.Total, err = strconv.Atoi(value)
		case "Quorum":
			number, blocked, _ := strings.Cut(value, " ")
			q.Known, q.Quorate = true, blocked == ""
			q.Quorum, err = strconv.Atoi(number)
		case "Flags":
			q.Flags = strings.Fields(value)
		}
		if err != nil {
			return QuorumReport{}, fmt.Errorf("corosync-quorumtool: %s: %s: %w", name, excerpt(value), err)
		}
	}
	if !q.Known { // a partial output, such as a pasted one, needs one of the two lines
		return QuorumReport{}, errors.New("corosync-quorumtool: no quorum information in the output")
	}
	q.Votes = memberVotes(table)
	return r, nil
}

// memberVotes parses the membership table. Other lines ("Unable to get node 3 info") are skipped.
func memberVotes(table string) (rows []MemberVotes) {
	columns := 0
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}
		if f[0] == "Nodeid" {
			columns = len(f)
			continue
		}
		id, err := parseNodeID(f[0])
		if err != nil {
			continue
		}
		row, f := MemberVotes{ID: id}, f[1:]
		if columns > 2 { // with votequorum
			if len(f) == 0 {
				continue
			}
			if row.Votes, err = strconv.Atoi(f[0]); err != nil {
				continue
			}
			f = f[1:]
		}
		if columns > 3 && id != 0 && len(f) > 0 { // the qdevice's own row leaves the column blank
			row.Qdevice, f = f[0], f[1:]
		}
		if len(f) > 0 && f[0] != "(local)" && f[0] != "(votes" {
			row.Name = f[0]
		}
		rows = append(rows, row)
	}
	return rows
}

// ParseRingID parses a ring id as printed by Corosync: "1.9", both parts hexadecimal (CS_PRI_RING_ID in
// include/corosync/corotypes.h), or only the sequence number "9" (CS_PRI_RING_ID_SEQ).
func ParseRingID(s string) (RingID, error) {
	rep, seq, ok := strings.Cut(s, ".")
	if !ok {
		rep, seq = "0", s
	}
	r, err := strconv.ParseUint(rep, 16, 32)
	if err != nil {
		return RingID{}, fmt.Errorf("invalid ring id: %w", err)
	}
	n, err := strconv.ParseUint(seq, 16, 64)
	if err != nil {
		return RingID{}, fmt.Errorf("invalid ring id: %w", err)
	}
	return RingID{Rep: uint32(r), Seq: n}, nil
}

// String returns the ring id as Corosync prints it, both parts hexadecimal.
func (r RingID) String() string { return fmt.Sprintf("%x.%x", r.Rep, r.Seq) }

// parseNodeID parses a node id in decimal or, as printed by quorumtool -H, in hexadecimal with 0x.
func parseNodeID(s string) (uint32, error) {
	base := 10
	if rest, ok := strings.CutPrefix(s, "0x"); ok {
		s, base = rest, 16
	}
	n, err := strconv.ParseUint(s, base, 32)
	return uint32(n), err
}

// ParseLocalID returns the local node's id from the output of `corosync-cfgtool -s`: "Local node ID 1, transport knet", or without
// the transport before 3.1.1.
func ParseLocalID(out []byte) (uint32, error) {
	_, rest, ok := strings.Cut(string(out), "Local node ID ")
	if !ok {
		return 0, errors.New("corosync-cfgtool: no local node id in the output")
	}
	id, _, _ := strings.Cut(strings.Fields(rest + " ,")[0], ",")
	n, err := parseNodeID(id)
	if err != nil {
		return 0, fmt.Errorf("corosync-cfgtool: local node id: %w", err)
	}
	return n, nil
}

// Fault returns the state of the daemon from the error message of one of Corosync's tools, and DaemonUnknown if the message
// does not show it. corosync-quorumtool prints "Cannot initialize CMAP service" for every reason, so use corosync-cfgtool -s,
// which prints the error number and does not wait:
//
//	Could not initialize corosync configuration API error 2     (cfgtool; 2 CS_ERR_LIBRARY, 6 CS_ERR_TRY_AGAIN, 11 CS_ERR_ACCESS)
//	Failed to initialize the cmap API. Error CS_ERR_LIBRARY     (cmapctl)
//	Dispatch error CS_ERR_LIBRARY                               (cmapctl -T when the daemon goes away)
//
// Numbers: include/corosync/corotypes.h cs_error_t.
func Fault(stderr string) Daemon {
	code := func(n string) bool { return strings.Contains(stderr+"\n", "API error "+n+"\n") }
	switch {
	case strings.Contains(stderr, "CS_ERR_TRY_AGAIN"), code("6"):
		return DaemonStarting
	case strings.Contains(stderr, "CS_ERR_ACCESS"), strings.Contains(stderr, "CS_ERR_SECURITY"), code("11"), code("100"):
		return DaemonDenied
	case strings.Contains(stderr, "CS_ERR_LIBRARY"), code("2"):
		return DaemonStopped
	default:
		return DaemonUnknown
	}
}

// ParseLibknet returns the version of libknet from the output of dpkg-query, which has one package per line.
func ParseLibknet(out []byte) string {
	for line := range strings.Lines(string(out)) {
		v := strings.TrimSpace(line)
		if v != "" && v[0] >= '0' && v[0] <= '9' && len(v) < 64 && !strings.ContainsAny(v, " \t") {
			return v
		}
	}
	return ""
}

// ParseVersion returns the version from the output of `corosync -v`: "Corosync Cluster Engine, version '3.1.7'".
func ParseVersion(out []byte) string {
	_, rest, _ := strings.Cut(string(out), "version '")
	v, _, ok := strings.Cut(rest, "'")
	if !ok || strings.Contains(v, "\n") {
		return ""
	}
	return v
}
