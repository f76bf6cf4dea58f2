package explain_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/testing/secrets"
)

// allFormats returns the redacted answer about some files as JSON, as a page and as text.
func allFormats(t *testing.T, files map[string][]byte) []byte {
	t.Helper()

	l := read(t, files)
	l.Redact()
	r := l.Explain()

	var out bytes.Buffer
	for _, err := range []error{json.NewEncoder(&out).Encode(r), text.ExplainHTML(&out, r), text.Explain(&out, r, 1000)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return out.Bytes()
}

var placeholder = regexp.MustCompile(`\{[a-z_]*\}`)

// TestRedactPlanted puts a secret into every value of every message of the catalogue, and into the names of hosts,
// programs and files. Each line is explained beside a failure, so that the answer has a reason to quote it.
func TestRedactPlanted(t *testing.T) {
	o := secrets.New(1)

	for _, m := range logs.Catalogue() {
		program, _, _ := strings.Cut(m.Program, " ")
		host := o.Word()

		var log bytes.Buffer
		for second := range 4 {
			text := placeholder.ReplaceAllStringFunc(m.Pattern, func(string) string { return o.Any() })
			fmt.Fprintf(&log, "2026-08-27T04:11:0%d+00:00 %s.%s %s[7]: %s\n", second, host, o.Word(), program, text)
		}
		fmt.Fprintf(&log, "2026-08-27T04:11:05+00:00 %s corosync[8]:   [%s] error %s at %s\n", host, strings.ToUpper(o.Word()), o.Any(), o.Any())
		fmt.Fprintf(&log, "2026-08-27T04:11:06+00:00 %s %s[9]: failed\n%s\n", host, o.Word(), o.Any())
		fmt.Fprintf(&log, "2026-08-27T04:11:07+00:00 %s pmxcfs[1]: [status] notice: node lost quorum\n", host)
		conf := fmt.Sprintf("totem {\n cluster_name: %s\n}\nnodelist {\n node {\n name: %s\n nodeid: 2\n ring0_addr: %s\n }\n}\n", o.Word(), o.Word(), o.Word())

		o.Check(t, m.Pattern, allFormats(t, map[string][]byte{o.Word() + ".log": log.Bytes(), "corosync.conf": []byte(conf)}))
	}
}

// TestRedactKeepsMessages: the fixed parts of known messages stay, and ordinary words go where they are names.
func TestRedactKeepsMessages(t *testing.T) {
	for line, want := range map[string]string{
		"corosync[1]:   [TOTEM ] Message received from 2001:db8:c17:beef:: has bad magic number":                   "from address-1 has bad magic number",
		"corosync[1]:   [KNET  ] rx: Packet rejected from fd00:1::":                                                "Packet rejected from address-1",
		"corosync[1]:   [MAIN  ] Could not open /srv/backup/authkey: No such file or directory":                    "Could not open word-1: No such file or directory",
		"pve-ha-lrm[1]: error: storage 'backup' is not online, see /mnt/pve/backup":                                "storage 'storage-1' is not online, see /mnt/pve/storage-1",
		"pve-ha-lrm[1]: error: pool 'data' of backup@pve does not exist":                                           "pool 'pool-1' of user-1 does not exist",
		"pve-ha-lrm[1]: lost lock 'ha_agent_link_lock - cfs lock update failed":                                    "lost lock 'ha_agent_host-1_lock - cfs lock update failed",
		"corosync[1]:   [KNET  ] link: host: 2 link: 0 is down":                                                    "link: host: 2 link: 0 is down",
		"pve-ha-lrm[1]: Task 'UPID:link:0000A1B2:00C3D4E5:68AE1234:qmstart:100:backup@pve:' still active, waiting": "UPID:host-1:0000A1B2:00C3D4E5:68AE1234:qmstart:100:user-1:",
	} {
		log := "2026-08-27T04:11:00+00:00 link " + line + "\n2026-08-27T04:11:07+00:00 link pmxcfs[1]: [status] notice: node lost quorum\n"
		l := read(t, map[string][]byte{"a.log": []byte(log)})
		l.Redact()

		if got := strings.Join(explain.Texts(l), "\n"); !strings.Contains(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
