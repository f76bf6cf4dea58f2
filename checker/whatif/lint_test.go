package whatif

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

// confWith returns a corosync.conf of three nodes with more lines in totem{} and after it. A semicolon ends a line.
func confWith(totem, rest string) []byte {
	address := func(link, id int) string { return fmt.Sprint([]string{"192.0.2.", "198.51.100."}[link], id) }

	return conftext.Conf{Totem: "secauth: on;" + totem, Nodes: conftext.Numbered(3), Links: 2, Address: address, Rest: rest}.Bytes()
}

// numbered returns n lines of a format with a number.
func numbered(format string, n int) string {
	var lines []string
	for i := range n {
		lines = append(lines, fmt.Sprintf(format, i))
	}
	return strings.Join(lines, ";")
}

func TestLintRanksByHarm(t *testing.T) {
	const twoRings = "rrp_mode: passive;interface {;ringnumber: 0;bindnetaddr: 192.0.2.0;mcastport: 5405;};" +
		"interface {;ringnumber: 1;bindnetaddr: 198.51.100.0;mcastport: 5407;}"

	for _, c := range []struct {
		totem, rest string
		want        Answer
	}{
		{"cluster_uuid: 7c1d52b0", "", Good},
		{twoRings, "", Good},
		{"owner: team-a", "backup {;schedule: daily;}", Good},
		{"token: 5000;token: 5000", "", Good},
		{"", "qb {;ipc_type: native;};logging {;debug: on;debug: off;to_sylog: yes;logger_subsys {;subsys: AMF;tags: enter;};}", Good},
		{numbered("other%d: 1", 1000), "", Good},

		{"token: 5000;token: 9000", "", Change},
		{"tokn: 5000", "", Change},
		{"token_timeout: 5000", "", Change},
		{"two_node: 1", "", Change},
		{"", "logging {;token: 5000;}", Change},
		{"", "options {;token: 5000;}", Change},
		{"interface {;knet_link_priority: 1;ringnumber: 0;};interface {;knet_link_priority: 9;ringnumber: 1;}", "", Change},

		// Notes past the limit of warnings hide nothing worse.
		{numbered("other%d: 1", 1000) + ";tokn: 5000", "", Change},
		{numbered("threads: 0;#%d", 1000) + ";token: 5000;token: 9000", "", Change},
		{numbered("token_%d_x: 1", 1000), "quorum {;provider: none;}", Bad},
	} {
		if f := Lint("c", confWith(c.totem, c.rest), lint.Input{}); f.Answer != c.want {
			t.Errorf("%.70q %.70q: %v (%s), want %v", c.totem, c.rest, f.Answer, f.Text, c.want)
		}
	}
}

func TestLintNamesCorosync2(t *testing.T) {
	for totem, older := range map[string]bool{
		"transport: udpu;rrp_mode: passive":   true,
		"crypto_cipher: 3des":                 true,
		"transport: udpu;ip_version: ipv4-6":  false,
		"transport: knet;crypto_cipher: 3des": false,
		"transport: udpu;link_mode: passive":  false,
		"rrp_mode: passive;version: 3":        false,
	} {
		f := Lint("c", confWith(totem, ""), lint.Input{})
		if f.Answer != Bad || strings.Contains(f.Text, "Corosync 2") != older {
			t.Errorf("%s: %v: %s", totem, f.Answer, f.Text)
		}
		if f.Cure != nil && (older || strings.Contains(f.Cure.Change, "secauth")) {
			t.Errorf("%s: the correction stops the cluster or its encryption: %s", totem, f.Cure.Change)
		}
	}
}

// TestLintCorrectsManyKeysAtOnce: trying them one by one would take minutes.
func TestLintCorrectsManyKeysAtOnce(t *testing.T) {
	f := Lint("c", confWith(numbered("interface {;linknumber: 0;knet_ping_intervl: 750;};#%d", 150), ""), lint.Input{})
	if f.Cure == nil || Lint("c", f.Cure.After, lint.Input{}).Answer != Good {
		t.Errorf("%s, and the correction is %+v", f.Text, f.Cure)
	}
}

// TestChangesInAShell lets a shell split a proposal.
func TestChangesInAShell(t *testing.T) {
	c := Changes{Add: []string{"NODE:B 2", "NODE:B;echo"}, Remove: []string{"it's"}, Set: []string{"totem.interface.*.knet_pong_count=1"}}

	out, err := exec.Command("sh", "-c", "printf '%s|' "+c.String()).Output()
	want := "--add-node|NODE:B 2|--add-node|NODE:B;echo|--remove-node|it's|--set|totem.interface.*.knet_pong_count=1|"
	if string(out) != want {
		t.Errorf("%s becomes %s, %v", c, out, err)
	}
}

func BenchmarkLintUnknownKeys(b *testing.B) {
	for name, lines := range map[string]string{
		"1000 harmless": numbered("key%d: 1", 1000), "1000 serious": numbered("token_%d_x: 1", 1000), "10000": numbered("key%d: 1", 10_000),
	} {
		text := confWith(lines, "")
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Lint("c", text, lint.Input{})
			}
		})
	}
}
