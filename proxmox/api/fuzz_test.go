package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
	"unicode"

	pve "github.com/luthermonson/go-proxmox"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/proxmoxtest"
)

// seeds adds every recorded answer of a path to a fuzz target.
func seeds(f *testing.F, paths ...string) {
	for _, name := range proxmoxtest.States() {
		s := proxmoxtest.Load(name)
		for _, path := range paths {
			var envelope struct{ Data json.RawMessage }
			if json.Unmarshal([]byte(s.Answer(path).Body), &envelope) == nil {
				f.Add([]byte(envelope.Data))
			}
		}
	}
}

// decode decodes the data of an answer and ignores errors.
func decode[T any](data []byte) (v T) {
	_ = json.Unmarshal(data, &v)
	return v
}

// FuzzStatus checks that any answer gives consistent members and a consistent HA status.
func FuzzStatus(f *testing.F) {
	seeds(f, "/cluster/status", "/cluster/ha/status/manager_status")
	f.Fuzz(func(t *testing.T, data []byte) {
		var s proxmox.Snapshot
		if err := decode[clusterStatus](data).fill(&s); err == nil && len(s.Nodes) == 0 {
			t.Error("members without a node")
		}
		if s.Standalone == proxmox.Yes && (len(s.Nodes) > 1 || s.ClusterName != "") {
			t.Errorf("a standalone cluster: %+v", s)
		}
		if s.Quorate != proxmox.Unknown {
			t.Error("the quorum of /cluster/status is used")
		}
		_ = decode[haManager](data).fill(&s)
		s.Settle()
		for _, n := range s.FenceNodes() {
			proxmox.FenceOf(s.FenceInput(n, time.Unix(1795178936, 0)))
			s.BlastRadius(n)
		}
	})
}

// FuzzLists checks that any answer gives valid guests, votes, rules and privileges.
func FuzzLists(f *testing.F) {
	seeds(f, "/cluster/resources", "/cluster/config/join", "/cluster/ha/rules", "/access/permissions")
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, g := range decode[resources](data).guests() {
			if g.Kind != proxmox.VM && g.Kind != proxmox.Container {
				t.Errorf("%+v", g)
			}
		}
		for node, votes := range decode[joinInfo](data).conf().Votes {
			if votes < 0 {
				t.Errorf("%s has %d votes", node, votes)
			}
		}
		decode[haRules](data).list(nil)
		decode[access](data).faults("x")
	})
}

// answering is a transport with a fixed answer.
type answering struct {
	status int
	reason string
	body   []byte
}

func (a answering) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: a.status, Status: fmt.Sprintf("%d %s", a.status, a.reason), Body: io.NopCloser(bytes.NewReader(a.body)), Request: r}, nil
}

// FuzzRefusal checks that any refusal of a server gives a Fault with one short line.
func FuzzRefusal(f *testing.F) {
	f.Add(403, "Permission check failed", []byte(`{"data":null,"message":"Permission check failed (/, Sys.Audit)\n"}`))
	f.Add(500, "", []byte{})
	f.Add(302, "x\x1b[31m\u202e", []byte("{"))
	f.Fuzz(func(t *testing.T, status int, reason string, body []byte) {
		c := &client{token: &token{}, transport: &transport{}}
		c.direct = pve.NewClient("https://x", pve.WithHTTPClient(&http.Client{Transport: answering{status, reason, body}}), pve.WithLogger(&pve.LeveledLogger{}))
		var data json.RawMessage
		err := c.get(t.Context(), "https://pve1", "/version", &data)
		if err == nil {
			return
		}
		fault := c.fault("/version", err)
		if len([]rune(fault.Reason)) > 240 || strings.ContainsFunc(fault.Error(), func(c rune) bool { return !unicode.IsPrint(c) }) || fault.Kind == "" {
			t.Errorf("%q", fault)
		}
	})
}

// FuzzEndpoint checks that an accepted endpoint uses https, and that completing it again has no effect.
func FuzzEndpoint(f *testing.F) {
	f.Add("pve1")
	f.Add("https://[2001:db8::1]:8006/")
	f.Fuzz(func(t *testing.T, text string) {
		e, err := endpoint(text)
		if err != nil {
			return
		}
		if again, err := endpoint(e); err != nil || again != e || !strings.HasPrefix(e, "https://") {
			t.Errorf("%q gives %q, which gives %q %v", text, e, again, err)
		}
	})
}

// FuzzToken checks that an accepted token is safe in an HTTP header.
func FuzzToken(f *testing.F) {
	f.Add(proxmoxtest.Token)
	f.Add("PVEAPIToken=root@pam!x1=abc\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		token, ok := parseToken(text)
		for _, r := range token.id + token.secret {
			if ok && (r <= ' ' || r == 0x7f) {
				t.Errorf("%q gives %q and %q", text, token.id, token.secret)
			}
		}
	})
}
