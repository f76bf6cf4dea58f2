package api

import (
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/proxmoxtest"
)

// kinds returns the kinds of a Snapshot's faults without duplicates, and checks that none contains the token.
func kinds(t *testing.T, s proxmox.Snapshot) []proxmox.FaultKind {
	t.Helper()
	var all []proxmox.FaultKind
	_, secret, _ := strings.Cut(proxmoxtest.Token, "=")
	for _, f := range s.Faults {
		if text := f.Error() + f.Hint; strings.Contains(text, secret) || strings.ContainsAny(text, "\n\x00") {
			t.Errorf("a secret or a line break in %q", text)
		}
		if f.Where == "" || f.Reason == "" || f.Source != proxmox.FromAPI {
			t.Errorf("incomplete: %+v", f)
		}
		all = append(all, f.Kind)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// TestWholeFaults checks that everything that makes an endpoint useless has its own kind of fault, and that all data is then unknown.
func TestWholeFaults(t *testing.T) {
	for name, tt := range map[string]struct {
		prepare func(*testing.T, *Reader, *proxmoxtest.Server)
		want    proxmox.FaultKind
		reason  string
	}{
		"nobody listens": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) { s.Close() }, proxmox.Unreachable, "refused"},
		"hangs":          {func(_ *testing.T, r *Reader, s *proxmoxtest.Server) { s.Hang("*") }, proxmox.TimedOut, "no answer in 100ms"},
		"drips":          {func(_ *testing.T, r *Reader, s *proxmoxtest.Server) { s.Drip("*") }, proxmox.TimedOut, "no answer in 100ms"},
		"mute handshake": {func(t *testing.T, r *Reader, _ *proxmoxtest.Server) { r.endpoints[0] = proxmoxtest.NewMute(t) }, proxmox.TimedOut, "no answer in 100ms"},
		"token":          {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) { s.RefuseToken() }, proxmox.TokenRefused, "Authentication failed!"},
		"token, older words": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: 401, Reason: "token 'quorumwatch@pve!agent' access expired"})
		}, proxmox.TokenExpired, "access expired"},
		"pmxcfs down": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) { s.Switch("pmxcfs_down") }, proxmox.PmxcfsDown, "pmxcfs is not running"},
		"no JSON": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: 200, Body: "<html>It works!</html>"})
		}, proxmox.Malformed, "not a Proxmox VE response"},
		"another JSON": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: 200, Body: `{"data":{"a":1}}`})
		}, proxmox.Malformed, "cannot unmarshal"},
		"too large": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Forbid("*")
			s.Handle("/cluster/status", func(w http.ResponseWriter, _ *http.Request) { // it is small when compressed
				w.Header().Set("Content-Encoding", "gzip")
				z := gzip.NewWriter(w)
				_, _ = io.Copy(z, io.LimitReader(blanks{}, maxAnswer+1))
				_ = z.Close()
			})
		}, proxmox.TooLarge, "32 MiB"},
		"redirect": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Handle("*", func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, "https://198.51.100.1/", http.StatusFound)
			})
		}, proxmox.Misconfigured, "302"},
		"other CA": {func(t *testing.T, r *Reader, _ *proxmoxtest.Server) {
			r.cfg.CAFile = otherCA(t)
		}, proxmox.Certificate, "certificate"},
		"other fingerprint": {func(_ *testing.T, r *Reader, _ *proxmoxtest.Server) { r.pins = make([]fingerprint, 1) }, proxmox.Certificate, "fingerprint is "},
		"other name": {func(_ *testing.T, r *Reader, _ *proxmoxtest.Server) {
			r.endpoints[0] = strings.Replace(r.endpoints[0], "127.0.0.1", "localhost", 1)
		}, proxmox.Certificate, "localhost"},
		"no pvedaemon": {func(_ *testing.T, _ *Reader, s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: 595, Reason: "Connection refused"})
		}, proxmox.PeerDown, "Connection refused"},
		"no CA file":      {func(_ *testing.T, r *Reader, _ *proxmoxtest.Server) { r.cfg.CAFile += ".not" }, proxmox.Misconfigured, "no such file"},
		"no token file":   {func(_ *testing.T, r *Reader, _ *proxmoxtest.Server) { r.cfg.TokenFile = "" }, proxmox.TokenMissing, "no token file"},
		"token file gone": {func(_ *testing.T, r *Reader, _ *proxmoxtest.Server) { r.cfg.TokenFile += ".not" }, proxmox.TokenMissing, "no such file"},
		"no token in it": {func(t *testing.T, r *Reader, _ *proxmoxtest.Server) {
			if err := os.WriteFile(r.cfg.TokenFile, []byte("root@pam:secret"), 0o600); err != nil {
				t.Fatal(err)
			}
		}, proxmox.TokenMissing, "not a token"},
	} {
		t.Run(name, func(t *testing.T) {
			r, server := reader(t, "healthy")
			r.cfg.Timeout = 20 * time.Second // a slow machine needs a while for the large answer
			if tt.want == proxmox.TimedOut {
				r.cfg.Timeout = 100 * time.Millisecond
			}
			tt.prepare(t, r, server)
			s := r.Read(t.Context())
			if got := kinds(t, s); !slices.Contains(got, tt.want) || !strings.Contains(s.Faults[0].Reason, tt.reason) {
				t.Errorf("%v %v, want %s %q", got, s.Faults, tt.want, tt.reason)
			}
			if s.Known(proxmox.PartMembers) || s.Quorate != proxmox.Unknown || s.Standalone == proxmox.Yes {
				t.Errorf("something is known: %+v", s)
			}
		})
	}
}

// blanks is an endless reader of spaces.
type blanks struct{}

func (blanks) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	return len(p), nil
}

// otherCA writes a certificate of another CA.
func otherCA(t *testing.T) string {
	t.Helper()
	file := t.TempDir() + "/other.pem"
	if err := os.WriteFile(file, []byte(otherPEM), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestPartialFaults checks that if half of the paths are refused, the data of the others is known.
func TestPartialFaults(t *testing.T) {
	r, server := reader(t, "healthy")
	server.Forbid("/cluster/resources", "/cluster/config/join", "/cluster/ha/rules", "/access/permissions")
	s := r.Read(t.Context())
	if got := kinds(t, s); !slices.Equal(got, []proxmox.FaultKind{proxmox.Forbidden}) || len(s.Faults) != 4 {
		t.Errorf("%v: %v", got, s.Faults)
	}
	for _, p := range []proxmox.Part{proxmox.PartMembers, proxmox.PartQuorum, proxmox.PartHA} {
		if !s.Known(p) {
			t.Errorf("%v is not known", p)
		}
	}
	for _, p := range []proxmox.Part{proxmox.PartGuests, proxmox.PartRules, proxmox.PartConf} {
		if s.Known(p) {
			t.Errorf("%v is known", p)
		}
	}
	if s.Quorate != proxmox.Yes || s.HA.State != proxmox.HAArmed || len(s.Services) != 2 {
		t.Errorf("%+v %+v", s.HA, s.Services)
	}
	server.Reset()
	if s = r.Read(t.Context()); s.Known(proxmox.PartGuests) {
		t.Error("a forbidden path is requested again at once")
	}
}

// TestOneHangs checks that a path that hangs delays the round by its timeout only, and affects only its own part.
func TestOneHangs(t *testing.T) {
	r, server := reader(t, "healthy")
	r.cfg.Timeout = 2 * time.Second
	server.Hang("/cluster/resources")
	s := r.Read(t.Context())
	if got := kinds(t, s); !slices.Equal(got, []proxmox.FaultKind{proxmox.TimedOut}) || s.Faults[0].Part != proxmox.PartGuests {
		t.Errorf("%v: %v", got, s.Faults)
	}
	if s.Quorate != proxmox.Yes || !s.Known(proxmox.PartRules) {
		t.Error("other parts are lost")
	}
}

// TestContext checks that Read returns when its context ends.
func TestContext(t *testing.T) {
	r, server := reader(t, "healthy")
	server.Hang("*")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if s := r.Read(ctx); s.Known(proxmox.PartMembers) {
		t.Error("read without a context")
	}
}

// TestFailover checks that the first working endpoint is used, and used again later.
func TestFailover(t *testing.T) {
	dead, broken, good := proxmoxtest.NewServer(t, "healthy"), proxmoxtest.NewServer(t, "pmxcfs_down"), proxmoxtest.NewServer(t, "healthy")
	dead.Close()
	r, err := New(Config{
		Endpoints: []string{dead.URL, broken.URL, good.URL}, TokenFile: good.TokenFile(t),
		Fingerprints: []string{good.Fingerprint(), strings.ToLower(strings.ReplaceAll(broken.Fingerprint(), ":", ""))},
	})
	if err != nil {
		t.Fatal(err)
	}
	s := r.Read(t.Context())
	if got := kinds(t, s); !slices.Equal(got, []proxmox.FaultKind{proxmox.PmxcfsDown, proxmox.Unreachable}) || s.Quorate != proxmox.Yes {
		t.Errorf("%v, quorate %v", got, s.Quorate)
	}
	if s = r.Read(t.Context()); len(s.Faults) > 0 || broken.Asked("/cluster/status") != 1 || r.String() != good.URL {
		t.Errorf("the working endpoint was left: %v", s.Faults)
	}
	good.RefuseToken() // every other endpoint would refuse it too
	if s = r.Read(t.Context()); broken.Asked("/cluster/status") != 1 || !slices.Equal(kinds(t, s), []proxmox.FaultKind{proxmox.TokenExpired}) {
		t.Errorf("a token that had been accepted: %v", s.Faults)
	}
}

// pair returns a Reader with two endpoints in different partitions. Only the second one has quorum.
func pair(t *testing.T) (r *Reader, first, second *proxmoxtest.Server) {
	t.Helper()
	first, second = proxmoxtest.NewServer(t, "isolated_t30"), proxmoxtest.NewServer(t, "healthy")
	r, err := New(Config{
		Endpoints: []string{first.URL, second.URL}, TokenFile: first.TokenFile(t), Timeout: 2 * time.Second,
		Fingerprints: []string{first.Fingerprint(), second.Fingerprint()},
	})
	if err != nil {
		t.Fatal(err)
	}
	return r, first, second
}

// TestFailoverCauses checks that each kind of useless endpoint is reported and left, and is tried again after failbackAfter.
func TestFailoverCauses(t *testing.T) {
	answer := func(status int, body string) func(*proxmoxtest.Server) {
		return func(s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: status, Reason: "because", Body: body})
		}
	}
	for name, tt := range map[string]struct {
		fail func(*proxmoxtest.Server)
		want proxmox.FaultKind
	}{
		"hangs":        {func(s *proxmoxtest.Server) { s.Hang("*") }, proxmox.TimedOut},
		"drips":        {func(s *proxmoxtest.Server) { s.Drip("*") }, proxmox.TimedOut},
		"no pvedaemon": {answer(595, ""), proxmox.PeerDown},
		"error":        {answer(500, `{"data":null}`), proxmox.ServerError},
		"redirect":     {answer(302, ""), proxmox.Misconfigured},
		"no JSON":      {answer(200, "<html>"), proxmox.Malformed},
		"no nodes":     {answer(200, `{"data":[]}`), proxmox.Malformed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, first, second := pair(t)
			r.Read(t.Context())
			tt.fail(first)
			s := r.Read(t.Context())
			if s.Quorate != proxmox.Yes || len(s.Faults) != 1 || s.Faults[0].Kind != tt.want || "https://"+s.Faults[0].Where != first.URL+statusPath {
				t.Errorf("quorate %v, %v; want %s", s.Quorate, s.Faults, tt.want)
			}
			if second.Asked("/cluster/resources") != 1 {
				t.Error("the cached guests of the first endpoint were used")
			}
			first.Reset()
			if s = r.Read(t.Context()); s.Quorate != proxmox.Yes {
				t.Error("returned to the first endpoint at once")
			}
			r.first = r.first.Add(-failbackAfter - time.Second)
			if s = r.Read(t.Context()); s.Quorate != proxmox.No {
				t.Error("did not return to the first endpoint")
			}
		})
	}
}

// TestNoStatus checks that quorum is read from any endpoint if none returns the status.
func TestNoStatus(t *testing.T) {
	r, first, second := pair(t)
	first.Answer("*", proxmoxtest.Answer{Status: 595, Reason: "Connection refused"})
	second.Answer(statusPath, proxmoxtest.Answer{Status: 500, Reason: "error", Body: "{}"})
	if s := r.Read(t.Context()); s.Quorate != proxmox.Yes {
		t.Errorf("quorate %v, %v", s.Quorate, s.Faults)
	}
}

// TestOutOfTime checks that a round starts where the last one ran out of time.
func TestOutOfTime(t *testing.T) {
	r, first, second := pair(t)
	ctx, cancel := context.WithCancel(t.Context())
	first.Answer("*", proxmoxtest.Answer{Status: 302})
	second.Handle("*", func(_ http.ResponseWriter, req *http.Request) { cancel(); <-req.Context().Done() })
	r.Read(ctx)
	second.Reset()
	if s := r.Read(t.Context()); s.Quorate != proxmox.Yes || len(s.Faults) > 0 {
		t.Errorf("quorate %v, %v", s.Quorate, s.Faults)
	}
}

// TestOneView checks that a round does not continue at another endpoint, which may be in another partition.
func TestOneView(t *testing.T) {
	const path = "/cluster/ha/status/manager_status"
	r, first, second := pair(t)
	first.Answer(path, proxmoxtest.Answer{Status: 503, Reason: "busy"})
	if s := r.Read(t.Context()); s.Quorate == proxmox.Yes || !s.Known(proxmox.PartMembers) || second.Asked(path) > 0 {
		t.Errorf("quorate %v, %v", s.Quorate, s.Faults)
	}
}

// TestCAComes checks that a CA file that is created later is used.
func TestCAComes(t *testing.T) {
	r, server := reader(t, "healthy")
	good := r.cfg.CAFile
	r.cfg.CAFile = otherCA(t)
	if s := r.Read(t.Context()); !slices.Equal(kinds(t, s), []proxmox.FaultKind{proxmox.Certificate}) {
		t.Errorf("%v", s.Faults)
	}
	r.cfg.CAFile = good
	if s := r.Read(t.Context()); len(s.Faults) > 0 || s.Quorate != proxmox.Yes {
		t.Errorf("%v", s.Faults)
	}
	server.Answer("/cluster/status", proxmoxtest.Answer{Status: 595, Reason: "Connection refused"}) // only pvedaemon is down
	if s := r.Read(t.Context()); s.Quorate != proxmox.Yes || s.View != "pve1" || s.Known(proxmox.PartMembers) || !strings.Contains(s.Faults[0].Hint, "pvedaemon") {
		t.Errorf("%v %v", s.Quorate, s.Faults)
	}
}

// TestTokenFile checks that a token that others can read works but is reported, and that a new token is used at once.
func TestTokenFile(t *testing.T) {
	r, _ := reader(t, "healthy")
	if err := os.Chmod(r.cfg.TokenFile, 0o644); err != nil {
		t.Fatal(err)
	}
	s := r.Read(t.Context())
	if got := kinds(t, s); !slices.Equal(got, []proxmox.FaultKind{proxmox.TokenExposed}) || s.Quorate != proxmox.Yes {
		t.Errorf("%v", s.Faults)
	}
	if err := os.WriteFile(r.cfg.TokenFile, []byte("other@pve!xy=1"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s = r.Read(t.Context()); !slices.Contains(kinds(t, s), proxmox.TokenRefused) {
		t.Errorf("the old token is still in use: %v", s.Faults)
	}
	r.cfg.TokenFile = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(r.cfg.TokenFile, 0o600); err != nil {
		t.Fatal(err)
	}
	if s = r.Read(t.Context()); !slices.Contains(kinds(t, s), proxmox.TokenMissing) || s.Faults[0].Reason != "not a regular file" {
		t.Errorf("FIFO: %v", s.Faults)
	}
}

// TestAccess checks the reported privileges: missing ones, and excessive ones.
func TestAccess(t *testing.T) {
	for name, tt := range map[string]struct {
		permissions string
		want        []proxmox.FaultKind
	}{
		"least":         {`{"/":{"Sys.Audit":1},"/vms":{"Sys.Audit":1}}`, []proxmox.FaultKind{proxmox.Narrowed}}, // guests
		"auditor":       {`{"/":{"Sys.Audit":1,"VM.Audit":1}}`, nil},
		"not below":     {`{"/":{"Sys.Audit":0,"VM.Audit":"1"}}`, []proxmox.FaultKind{proxmox.Narrowed}},
		"nothing":       {`{}`, []proxmox.FaultKind{proxmox.Forbidden, proxmox.Narrowed}},
		"administrator": {`{"/":{"Sys.Audit":1,"VM.Audit":1,"Sys.PowerMgmt":1,"VM.Console":1}}`, []proxmox.FaultKind{proxmox.TooStrong}},
	} {
		t.Run(name, func(t *testing.T) {
			r, server := reader(t, "healthy")
			server.Answer("/access/permissions", proxmoxtest.Answer{Status: 200, Body: `{"data":` + tt.permissions + `}`})
			s := r.Read(t.Context())
			if got := kinds(t, s); !slices.Equal(got, tt.want) {
				t.Errorf("%v, want %v", s.Faults, tt.want)
			}
			if known := s.Known(proxmox.PartGuests); known != strings.Contains(tt.permissions, "VM.Audit") {
				t.Errorf("guests known: %v", known)
			}
		})
	}
}

// TestGroups checks the groups of Proxmox VE 8, which has no rules.
func TestGroups(t *testing.T) {
	r, server := reader(t, "healthy")
	server.Answer("/cluster/ha/rules", proxmoxtest.Answer{Status: 501, Reason: "Method 'GET /cluster/ha/rules' not implemented"})
	server.Answer("/cluster/ha/groups", proxmoxtest.Answer{Status: 200, Body: `{"data":[{"group":"east","nodes":"pve2:2,pve1","restricted":1,"type":"group"}]}`})
	state := proxmoxtest.Load("healthy")
	state.Edit("/cluster/ha/status/current", `"sid":"vm:100"`, `"group":"east","sid":"vm:100"`)
	server.Use(state)
	s := r.Read(t.Context())
	if len(s.Rules) != 1 || !s.Rules[0].Strict || s.Rules[0].Nodes["pve2"] != 2 || !slices.Equal(s.Rules[0].Services, []string{"vm:100"}) {
		t.Errorf("%+v %v", s.Rules, s.Faults)
	}
}

// TestClock checks that the timestamps of a server with a wrong clock are converted to the local clock.
func TestClock(t *testing.T) {
	r, _ := reader(t, "isolated_t30")
	s := r.Read(t.Context())
	recorded := proxmoxtest.Load("isolated_t30").At
	ahead := s.Views[0].ClockAhead
	if off := time.Now().Add(ahead).Sub(recorded); off.Abs() > 10*time.Second { // this machine may be slow
		t.Errorf("ahead by %v: off by %v", ahead, off)
	}
	in := s.FenceInput("pve1", s.At)
	if age := in.Now.Sub(in.LRM.Stamp); age < 37*time.Second || age > 41*time.Second {
		t.Errorf("the LRM's status is %v old, want 39 s", age)
	}
}

// TestConfig checks how endpoints are completed, and which are rejected.
func TestConfig(t *testing.T) {
	for text, want := range map[string]string{
		"pve1": "https://pve1:8006", "pve1:443": "https://pve1:443", "[2001:db8::1]": "https://[2001:db8::1]:8006", "https://10.0.0.1/": "https://10.0.0.1:8006",
		"[fe80::1%25eth0]": "https://[fe80::1%25eth0]:8006",
		"http://pve1":      "", "https://u:p@pve1": "", "https://pve1/api2": "", "": "", "ssh://x": "", "pve1:80:80": "", "https://pve1?x=1": "",
	} {
		r, err := New(Config{Endpoints: []string{text}})
		if (err == nil) != (want != "") || err == nil && r.endpoints[0] != want {
			t.Errorf("%q: %v %v", text, r, err)
		}
	}
	if r, err := New(Config{}); err != nil || r.String() != "https://localhost:8006" {
		t.Error(r, err)
	}
	if _, err := New(Config{Fingerprints: []string{"AB:CD"}}); err == nil {
		t.Error("a short fingerprint is accepted")
	}
}

// TestPrivileges checks that the commands grant Sys.Audit, and nothing else, to both the user and the token.
func TestPrivileges(t *testing.T) {
	text := strings.Join(Privileges("quorumwatch@pve", "agent", 0), "\n")
	if strings.Count(text, "--privs ") != 1 || !strings.Contains(text, "--privs Sys.Audit\n") || strings.Count(text, "--propagate 1") != 2 ||
		!strings.Contains(text, "--tokens 'quorumwatch@pve!agent'") || !strings.Contains(text, "--users quorumwatch@pve ") {
		t.Error(text)
	}
}

// TestDocumented checks that docs/proxmox.md contains the commands of this package and explains every kind of fault.
func TestDocumented(t *testing.T) {
	text, err := os.ReadFile("../../docs/proxmox.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := strings.Join(Privileges("quorumwatch@pve", "agent", 0), "\n")
	if !strings.Contains(string(text), "```\n"+commands+"\n```") {
		t.Errorf("docs/proxmox.md has not these commands:\n%s", commands)
	}
	for _, kind := range []proxmox.FaultKind{
		proxmox.Unreachable, proxmox.TimedOut, proxmox.Certificate, proxmox.TokenRefused, proxmox.TokenExpired, proxmox.TokenMissing, proxmox.TokenExposed,
		proxmox.TooStrong, proxmox.Forbidden, proxmox.Narrowed, proxmox.PeerDown, proxmox.PmxcfsDown, proxmox.Detached, proxmox.ServerError,
		proxmox.Malformed, proxmox.TooLarge, proxmox.Hanging, proxmox.Misconfigured, proxmox.Denied, proxmox.NotProxmox,
	} {
		if !strings.Contains(string(text), "`"+string(kind)+"`") {
			t.Errorf("docs/proxmox.md does not explain %s", kind)
		}
	}
}
