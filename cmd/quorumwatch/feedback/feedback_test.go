package feedback

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/redact"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

var noon = time.Date(2026, 11, 18, 12, 0, 0, 0, time.FixedZone("NPT", 5*3600+45*60))

const privateConf = `# Ask Gudrun before you change this.
totem {
  version: 2
  cluster_name: walhalla
  token: 4000
  key: 4815162
  keyfile: /root/hunter2/authkey
  zebra_pin: 907311
}
nodelist {
  node {
    name: odin.asgard.internal
    nodeid: 1
    ring0_addr: 2a01:4f8:77:3141::59
  }
  node {
    name: storage
    nodeid: 2
    ring0_addr: ring.midgard.org
  }
}
quorum {
  provider: corosync_votequorum
  device {
    model: net
    votes: 1
    net {
      host: 203.0.113.77
      algorithm: ffsplit
    }
    heuristics {
      exec_ping: /bin/ping heimdall
    }
  }
}
`

// privateText has each kind of private thing, in the forms that texts have.
const privateText = `odin and ODIN.asgard.internal in site Bad Tölz of walhalla lose 2.5 % to [2a01:4f8:77:3141::59]:5405, fe80::5054:ff:3141%enp7s0,
::ffff:203.0.113.77, 203.0.113.77:5403, 203-0-113-77.dsl.telekom.de and 52:54:00:31:41:59 during the backup of guest 31337, vm:31338
(payroll, Бухгалтерия, 給与 🦄); see https://link.node/token?key=907311 or mail gudrun@link.node, +4917131415926`

var private = []string{
	"odin", "asgard", "midgard", "heimdall", "walhalla", "tölz", "gudrun", "hunter2", "zebra", "4815162", "907311", "2a01", "4f8",
	"3141", "fe80", "5054", "enp7s0", "113.77", "113-77", "telekom", "52:54", "3133", "payroll", "бухгалтерия", "給与", "🦄",
	"link.node", "://", "acme", "+05:45", "loki",
}

func parse(t testing.TB, text string) *corosync.Config {
	t.Helper()

	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return conf
}

// fill puts a text into every string of a value, also into fields that are added after this test.
func fill(v reflect.Value, text string) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[format.Text]():
		v.Set(reflect.ValueOf(format.TextOf(text)))
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(noon))
	case v.Kind() == reflect.String:
		v.SetString(text)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), text)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), text)
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, text)
		}
	}
}

// privateInput returns an input in which every text is private.
func privateInput(t testing.TB) Input {
	in := Input{Incident: &checker.Incident{}, Report: &checker.Report{At: noon.Add(time.Minute), Software: "1.2.3"}}
	fill(reflect.ValueOf(in.Incident).Elem(), privateText)
	fill(reflect.ValueOf(&in.Log).Elem(), privateText)
	fill(reflect.ValueOf(&in.Settings).Elem(), privateText)
	in.Incident.Fault.Where = incident.Target{Sites: []string{"Bad Tölz"}}
	in.Incident.Resets[0].Name, in.Incident.Result.Side = "loki", nil

	in.Report.Node = checker.NodeRef{ID: 1, Name: "odin.asgard.internal"}
	in.Report.Cluster = checker.Cluster{Name: "walhalla", Nodes: []checker.Node{
		{NodeRef: in.Report.Node, Site: "Bad Tölz"}, {ID: 2, Name: "storage"},
	}}
	in.Journal.Setup = month.Setup{
		Settings: month.Settings(parse(t, privateConf)),
		Versions: map[string]string{"Linux": "6.8.12-4-acme", "Corosync": "3.1.9-pve2"},
	}

	series := &trace.Series{}
	series.Append(12000, trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
	series.Append(100, trace.Sample{State: trace.Lost})
	in.Trace = &trace.Trace{
		Start: noon.Add(-10 * time.Minute), Slot: 50 * time.Millisecond, Author: 1, Software: privateText, Libknet: privateText,
		Config: []byte(privateConf), Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: series},
		Nodes: []trace.Node{{ID: 1, Name: "odin", Site: "Bad Tölz"}, {ID: 2, Name: "storage"}},
		Marks: []trace.Mark{{At: 10 * time.Minute, Kind: trace.KindTokenLost, Text: privateText}, {At: 10 * time.Minute, Kind: "loki"}},
	}
	return in
}

// published returns the file as its reader has it.
func published(t testing.TB, in Input) (text []byte, f *File, packets *trace.Trace) {
	t.Helper()

	f, err := Make(in)
	if err == nil {
		text, err = json.Marshal(f)
	}
	if err == nil {
		f, packets, err = Decode(bytes.NewReader(text))
	}
	if err != nil {
		t.Fatal(err)
	}
	return text, f, packets
}

func TestNothingPrivate(t *testing.T) {
	in := privateInput(t)
	_, f, packets := published(t, in)

	z, err := gzip.NewReader(bytes.NewReader(f.Trace))
	if err != nil {
		t.Fatal(err)
	}
	unpacked, _ := io.ReadAll(z)
	f.Trace = nil
	text, _ := json.Marshal(f)

	for _, word := range append(private, "storage") {
		if all := strings.ToLower(string(text) + string(unpacked)); strings.Contains(all, word) {
			at := strings.Index(all, word)
			t.Errorf("the file has %q: %q", word, all[max(at-60, 0):min(at+30, len(all))])
		}
	}

	const want = "host-1 and host-1 in site s1 of cluster-1 lose 2.5 % to "
	if got := f.Messages[0].Subject; !strings.HasPrefix(got, want) {
		t.Errorf("the subject is %q, want it to begin with %q", got, want)
	}
	if want := map[string]string{"Linux": "6.8.12-4", "Corosync": "3.1.9-pve2", "quorumwatch": "1.2.3"}; !reflect.DeepEqual(f.Versions, want) {
		t.Errorf("the versions are %v, want %v", f.Versions, want)
	}
	if known, lost := packets.Paths[trace.Path{From: 1, To: 2}].Count(0, 1e6); known != 6100 || lost != 100 {
		t.Errorf("the trace has %d packets and %d lost ones, want the 6100 since five minutes before the incident, and 100", known, lost)
	}
	if !reflect.DeepEqual(in, privateInput(t)) {
		t.Error("Make has changed its input")
	}
}

// TestPlainWords covers notes and guests whose words the product has, too. No censor could find them in a text.
func TestPlainWords(t *testing.T) {
	in := privateInput(t)
	in.Log = Log{}
	in.Incident = &checker.Incident{
		Key: "2/host", Cause: incident.Loss, Since: noon, Title: format.TextOf("loss is lost"), Muted: "silence: switch repair",
		Resets:   []outage.Reset{{Node: 2, Names: []string{"backup"}, Restarted: []outage.Restart{{Guest: "firewall"}}}},
		Timeline: []incident.Event{{Kind: incident.EventGuestsDown, What: "1 guest went down: backup", Anonymous: "1 guest went down"}},
	}
	in.Report.Cluster.Nodes[1].Name = "loss"

	_, f, _ := published(t, in)
	for text, want := range map[string]bool{
		"switch": false, "backup": false, "firewall": false,
		`"title":"host-2 is lost"`: true, `"cause":"loss"`: true, `"key":"2/host"`: true, "1 guest went down": true,
	} {
		if strings.Contains(string(f.Incident), text) != want {
			t.Errorf("has %s: want %v in %s", text, want, f.Incident)
		}
	}
}

func TestDerivedNodeIDs(t *testing.T) {
	derived, hosts := privateInput(t), privateInput(t)
	derived.Report.Cluster.Nodes[1].ID = 10<<24 | 5
	hosts.Report.Corosync.State = "none"

	for _, in := range []Input{derived, hosts} {
		if _, err := Make(in); !errors.Is(err, ErrNodeIDs) {
			t.Errorf("got %v, want ErrNodeIDs", err)
		}
	}
}

// TestSameCluster compares what the parser makes of each usable corosync.conf in its own tests, and of the new one.
func TestSameCluster(t *testing.T) {
	meaning := func(c *corosync.Config) string {
		var nodes []string
		for _, n := range c.Nodes {
			nodes = append(nodes, fmt.Sprint(n.ID, n.Votes, len(n.Addrs)))
		}
		slices.Sort(nodes)

		quorum := c.Quorum
		if quorum.Device != nil {
			quorum.Device = new(*quorum.Device)
			quorum.Device.Host = ""
		}
		text, _ := json.Marshal([]any{c.Timeouts(), c.Transport, c.LinkMode, c.Links, nodes, quorum})
		return string(text)
	}

	files, _ := filepath.Glob("../../../corosync/testdata/conf/*.conf")
	compared := 0
	for _, file := range files {
		text, _ := os.ReadFile(file)
		old, err := corosync.Parse(file, bytes.NewReader(text))
		if err != nil || len(old.Warnings) > 0 || old.Transport != "knet" {
			continue
		}

		compared++
		written := Conf{Lines: conf(redact.New(), month.Settings(old))}.Text()
		if got, want := meaning(parse(t, written)), meaning(old); got != want {
			t.Errorf("%s:\n got %s\nwant %s", file, got, want)
		}
	}
	if compared < 20 {
		t.Errorf("only %d files were compared", compared)
	}
}

func TestChangesOfConf(t *testing.T) {
	in := privateInput(t)
	token := func(after time.Duration, before, value string) month.Change {
		return month.Change{At: noon.Add(after), Config: true, Edits: []month.Edit{{Name: "totem.token", Old: before, New: value}}}
	}
	in.Journal.Changes = []month.Change{token(-time.Hour, "1000", ""), token(time.Second, "", "2000"), token(time.Hour, "2000", "4000")}

	_, f, _ := published(t, in)
	var got []string
	for _, conf := range f.Corosync {
		got = append(got, fmt.Sprint(conf.Since.Sub(noon), parse(t, conf.Text()).Timeouts().Token))
	}
	if want := []string{"-5m0s 3s", "1s 2s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLog(t *testing.T) {
	at := func(level policy.Level) []checker.Incident {
		return []checker.Incident{{Key: "2", Verdict: policy.Assessment{Level: level}}}
	}

	var log Log
	for _, r := range []checker.Report{
		{Noted: at(policy.Noted)}, {}, {Incidents: at(policy.Costly)}, {Incidents: at(policy.Costly)}, {Incidents: at(policy.Urgent)},
		{Noted: at(policy.Noted)}, {}, {},
	} {
		log, _ = log.Follow(&r)
	}
	var got []string
	for _, l := range log.Levels {
		got = append(got, l.Level)
	}
	if want := []string{"costly", "urgent", "noted", "over"}; !slices.Equal(got, want) {
		t.Errorf("the levels are %q, want %q", got, want)
	}

	ledger := alerts.Memory{Sent: map[string]alerts.Entry{"2": {By: 1, At: noon}, "3": {By: 3, At: noon, Over: true, Severity: checker.Critical}}}
	log, _ = log.With(Heard(1, 1, ledger)...)
	log, changed := log.With(Heard(1, 1, ledger)...)
	if want := []Message{{At: noon, By: 3, Receiver: 1, Key: "3"}}; changed || !slices.Equal(log.Messages, want) {
		t.Errorf("the messages are %v, want %v once", log.Messages, want)
	}
}

func FuzzDecode(f *testing.F) {
	in := privateInput(f)
	in.Incident = &checker.Incident{Since: noon}
	text, _, _ := published(f, in)
	f.Add(text)
	f.Add([]byte(`{"quorumwatch_feedback":1,"trace":"AAAA"}`))

	f.Fuzz(func(t *testing.T, text []byte) {
		file, packets, err := Decode(bytes.NewReader(text))
		if err != nil {
			return
		}
		if file.Format != fileFormat || (packets == nil) != (len(file.Trace) == 0) {
			t.Fatalf("format %d, %d bytes of trace, decoded: %v", file.Format, len(file.Trace), packets != nil)
		}
	})
}
