package share_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/secrets"
)

// judged returns the documents of the reports that the tests of the judge have stored, and of invented ones.
func judged(t *testing.T) map[string]*share.Document {
	all := map[string]*share.Document{}
	for _, state := range checkertest.States() {
		all[string(state)] = document(t, state, 3, 2)
		all[string(state)].History = nil
	}

	files, _ := filepath.Glob("../../testdata/*.json")
	for _, file := range files {
		d := &share.Document{Schema: share.SchemaVersion}
		if text, err := os.ReadFile(file); err == nil && json.Unmarshal(text, &d.Report) == nil && len(d.Report.Cluster.Nodes) > 0 {
			all[filepath.Base(file)] = d
		}
	}
	if len(all) < 8 {
		t.Fatalf("only %d documents", len(all))
	}
	return all
}

// plant puts a secret into every text and address of a value. With grow it first makes every part that is missing, so that
// it also reaches fields that are added after this test.
func plant(o *secrets.Oracle, v reflect.Value, grow bool) {
	if !v.CanSet() {
		return
	}

	switch x := v.Addr().Interface().(type) {
	case *format.Text:
		*x = format.TextOf(o.Plant(x.String()))
		return
	case *format.Values:
		*x = format.Values{"host": o.Any(), o.Word(): netip.MustParseAddr("172.29.3.4")}
		return
	case *netip.Addr:
		*x = netip.MustParseAddr("fe80::c17:1%" + o.Word())
		return
	case *netip.Prefix:
		*x = netip.MustParsePrefix("fd3a:c17::/48")
		return
	}

	switch v.Kind() {
	case reflect.String:
		v.SetString(o.Plant(v.String()))
	case reflect.Pointer:
		if v.IsNil() && grow {
			v.Set(reflect.New(v.Type().Elem()))
		}
		plant(o, v.Elem(), grow)
	case reflect.Slice:
		if v.Len() == 0 && grow {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		for i := range v.Len() {
			plant(o, v.Index(i), grow)
		}
	case reflect.Struct:
		for _, field := range v.Fields() {
			plant(o, field, grow)
		}
	}
}

func marshal(t *testing.T, d *share.Document) []byte {
	t.Helper()

	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// TestRedactPlanted searches the JSON and the page for secrets that were in every text. A hub must accept the result.
func TestRedactPlanted(t *testing.T) {
	for seed := range uint64(4) {
		for name, d := range judged(t) {
			o, grow := secrets.New(seed), seed%2 == 1
			plant(o, reflect.ValueOf(d).Elem(), grow)
			for range 20 {
				d.Config += fmt.Sprintf("\n%s {\n logfile: %s\n %s: 5 # %s\n bindnetaddr: %s\n}", o.Word(), o.Any(), o.Word(), o.Any(), o.Any())
			}

			d.Redact()
			text := marshal(t, d)
			o.Check(t, name+": the JSON", text)

			again, err := share.Decode(bytes.NewReader(text))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			var page bytes.Buffer
			if err := share.Page(&page, again); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			o.Check(t, name+": the page", page.Bytes())
		}
	}
}

// TestRedactKeepsSentences: only names and addresses change in what the judge has written.
func TestRedactKeepsSentences(t *testing.T) {
	unknown := regexp.MustCompile(`.{0,60}\bword-\d+.{0,30}`)

	for name, d := range judged(t) {
		d.Redact()
		if found := unknown.FindAll(marshal(t, d), 5); found != nil {
			t.Errorf("%s: %s", name, bytes.Join(found, []byte("\n")))
		}
	}
}

// TestRedactSwitchAndConf has a switch that announces its name, an address that ends in "::", and a path.
func TestRedactSwitchAndConf(t *testing.T) {
	d := document(t, checkertest.Healthy, 3, 2)
	s := d.Report.Standing
	s.Cabling = &checker.Cabling{
		Switches: []checker.Uplink{{ID: 0xdeadbeef, Name: "sw7.dc2.quokka.example"}, {ID: 0xfeedbeef, Name: "backup"}},
		Faults:   []checker.PortFault{{Port: "enx001c73aabbcc", Bond: "bond0"}},
	}
	s.Headline = format.TextOf("Switch sw7.dc2.quokka.example, switch backup and port enx001c73aabbcc of bond0 are single points of failure.")
	d.Config = "# Ask Ann.\ntotem {\n  token: 4000 # was 3000\n  bindnetaddr: 2001:db8:c17:beef::\n}\nlogging {\n  logfile: /srv/backup/corosync.log\n}\n"

	d.Redact()
	if want := "Switch switch-1, switch switch-2 and port port-1 of bond0 are single points of failure."; s.Headline.String() != want {
		t.Errorf("got  %s\nwant %s", s.Headline, want)
	}
	if got := s.Cabling.Switches[0]; got.Name != "switch-1" || got.ID == 0xdeadbeef {
		t.Errorf("the switch is %+v", got)
	}

	want := regexp.MustCompile(`^#\ntotem {\n  token: 4000 #\n  bindnetaddr: 2001:db8::\w+\n}\nlogging {\n  logfile: word-1\n}\n$`)
	if !want.MatchString(d.Config) {
		t.Errorf("corosync.conf is\n%s", d.Config)
	}
}

// TestRedactOrdinaryGuest: a guest "backup" loses its name, and a sentence about a backup stays.
func TestRedactOrdinaryGuest(t *testing.T) {
	d := document(t, checkertest.Healthy, 3, 1)
	d.Report.Past = []checker.Incident{{
		Title:    format.TextOf("a queue during the backup of guest 100"),
		Resets:   []outage.Reset{{Names: []string{"backup"}, Restarted: []outage.Restart{{Guest: "backup"}}}},
		Timeline: []incident.Event{{Kind: incident.EventGuestsDown, What: "1 guest went down: backup", Anonymous: "1 guest went down"}},
	}}

	d.Redact()
	text, _ := json.Marshal(d.Report.Past)
	if got := string(text); strings.Count(got, "backup") != 1 || strings.Count(got, "guest-1") != 2 || !strings.Contains(got, "the backup of guest 100") {
		t.Error(got)
	}
}

// TestRedactSharedNames has a site that is named after a later node, and a cluster whose name is an ordinary word.
func TestRedactSharedNames(t *testing.T) {
	d := document(t, checkertest.Healthy, 3, 1)
	r := d.Report
	r.Cluster.Name, r.Cluster.Nodes[0].Site = "backup", r.Cluster.Nodes[1].Name
	r.Standing.Headline = format.TextOf("the API shows cluster backup during a backup")

	d.Redact()
	if got, want := r.Cluster.Nodes[1].Name+": "+r.Standing.Headline.String(), "host-2: the API shows cluster cluster-1 during a backup"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
