package feedback

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/redact"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Input is what an agent knows about an incident. Make does not change it.
type Input struct {
	Report   *checker.Report
	Incident *checker.Incident
	Log      Log
	Settings Settings
	Journal  month.Journal
	Trace    *trace.Trace // It may be nil, or longer than the Period.
}

// Period returns the time that the file of an incident covers.
func Period(i *checker.Incident, now time.Time) (from, until time.Time) {
	const before, after = 5 * time.Minute, 2 * time.Minute

	return i.Since.Add(-before), cmp.Or(i.Ended, now).Add(after)
}

// ErrNodeIDs refuses a cluster whose nodeids Corosync has derived from addresses, and hosts without Corosync, whose ids
// are made from their names.
var ErrNodeIDs = errors.New("the ids of these nodes are derived from their addresses or names, and the file cannot hide them")

// Make returns the file.
func Make(in Input) (*File, error) {
	r := redact.New()
	r.HideGuestIDs, r.ClusterInSentences = true, true
	from, until := Period(in.Incident, in.Report.At)

	if err := learnNames(r, in); err != nil {
		return nil, err
	}

	f := &File{
		Format: fileFormat, Versions: versions(in), Node: in.Report.Node.ID, Settings: in.Settings,
		Corosync: confs(r, in.Journal, from, until), Log: in.Log.between(from, until),
	}

	for k := range f.Levels {
		l := &f.Levels[k]
		*l = Level{At: l.At.UTC(), Key: r.Fixed(l.Key), Level: r.Fixed(l.Level)}
	}
	for k := range f.Messages {
		m := &f.Messages[k]
		*m = Message{
			At: m.At.UTC(), By: m.By, Receiver: m.Receiver, Key: r.Fixed(m.Key), Severity: m.Severity, Clear: m.Clear,
			Subject: r.Text(m.Subject), Text: r.Text(m.Text),
		}
	}

	var err error
	if f.Incident, err = redactIncident(r, *in.Incident); err != nil {
		return nil, err
	}
	if in.Trace != nil {
		f.Trace, err = newTrace(r, in.Trace, from, until, f.Corosync)
	}
	return f, err
}

// learnNames learns the nodes, the sites and the cluster, also those that only the incident or the trace still has.
func learnNames(r *redact.Redactor, in Input) error {
	where := in.Incident.Fault.Where

	var nodes []trace.Node
	for _, n := range in.Report.Cluster.Nodes {
		nodes = append(nodes, trace.Node{ID: n.ID, Name: n.Name, Site: n.Site})
	}
	for _, n := range slices.Concat(where.Nodes, where.Across, in.Incident.Result.Side) {
		nodes = append(nodes, trace.Node{ID: n.ID, Name: n.Name})
	}
	for _, reset := range in.Incident.Resets {
		nodes = append(nodes, trace.Node{ID: reset.Node, Name: reset.Name})
	}
	if in.Trace != nil {
		nodes = append(nodes, in.Trace.Nodes...)
	}

	for _, n := range nodes {
		if n.ID >= 1<<redact.IDBits || !in.Report.Clustered() {
			return ErrNodeIDs
		}
		r.NameAs(redact.Node, n.Name, hostName(n.ID))
	}
	for _, n := range nodes {
		r.Name(redact.Site, n.Site)
	}
	for _, site := range where.Sites {
		r.Name(redact.Site, site)
	}

	r.NameAs(redact.Cluster, in.Report.Cluster.Name, clusterName)
	r.Learn(in.Report)
	r.Learn(in.Incident)
	return nil
}

// The stand-ins are like those of 'report --redact'.
const clusterName = "cluster-1"

func hostName(id uint32) string { return fmt.Sprint("host-", id) }

// incidentFields are the fields of an incident that the file has. What a person can type, such as the reason in
// "muted", is in none of them.
const incidentFields = `key former_keys title advice kind cause severity worst since opened ended warned paged calm bad
	token_losses lost no_quorum silent worst_gap loss_ratio reason outlook muted_by split resets timeline fault effects
	returned alarm longest_stall only_corosync queue instruction result ha_fault line verdict probes place across evidence`

func redactIncident(r *redact.Redactor, i checker.Incident) (json.RawMessage, error) {
	var copied checker.Incident // The Report shares the parts of i.
	if err := convert(checker.WithoutGuestNames(i), &copied); err != nil {
		return nil, err
	}
	r.Value(&copied)

	var fields map[string]any
	if err := convert(copied, &fields); err != nil {
		return nil, err
	}
	wanted := strings.Fields(incidentFields)
	maps.DeleteFunc(fields, func(name string, _ any) bool { return !slices.Contains(wanted, name) })
	return json.Marshal(withoutGuestsAndZones(fields))
}

// convert copies a value through JSON.
func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}

// withoutGuestsAndZones removes the fields about guests from a JSON value, and converts its times to UTC.
func withoutGuestsAndZones(v any) any {
	switch v := v.(type) {
	case string:
		if t, err := time.Parse(time.RFC3339, v); err == nil {
			return t.UTC()
		}

	case []any:
		for k := range v {
			v[k] = withoutGuestsAndZones(v[k])
		}

	case map[string]any:
		maps.DeleteFunc(v, func(name string, _ any) bool { return name == "names" || name == "restarted" || name == "guest" })
		for name := range v {
			v[name] = withoutGuestsAndZones(v[name])
		}
	}
	return v
}

// version matches the public part of a version. A kernel that somebody has built may have any name after that.
var version = lazyregexp.New(`^v?\d+(\.\d+){1,2}([-+~](pve|deb|bpo|rc)?\d+|-pve\b)*`)

func versions(in Input) map[string]string {
	all := map[string]string{}
	for program, text := range in.Journal.Setup.Versions {
		all[program] = cmp.Or(version.FindString(text), "unknown")
	}

	all["quorumwatch"] = in.Report.Software
	return all
}

// newTrace returns a new trace with the packets of a period, or nil if there are none. Its marks have no texts.
func newTrace(r *redact.Redactor, old *trace.Trace, from, until time.Time, confs []Conf) ([]byte, error) {
	first, next := old.Span()
	first, next = max(first, old.SlotOf(from.Sub(old.Start))), min(next, old.SlotOf(until.Sub(old.Start)))
	if first >= next {
		return nil, nil
	}
	old = old.Cut(first, next)

	t := &trace.Trace{
		Start: old.Start.UTC(), Slot: old.Slot, Author: old.Author, Paths: old.Paths,
		Software: version.FindString(old.Software), Libknet: version.FindString(old.Libknet),
	}
	if len(confs) > 0 {
		t.Config = []byte(confs[0].Text())
	}
	for _, n := range old.Nodes {
		t.Nodes = append(t.Nodes, trace.Node{ID: n.ID, Name: hostName(n.ID), Site: r.Name(redact.Site, n.Site)})
	}
	for _, m := range old.Marks {
		t.Marks = append(t.Marks, trace.Mark{At: m.At, Node: m.Node, Kind: r.Fixed(m.Kind)})
	}

	var b bytes.Buffer
	err := trace.Encode(&b, t)
	return b.Bytes(), err
}
