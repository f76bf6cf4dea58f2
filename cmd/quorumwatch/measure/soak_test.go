package measure_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

func nodeName(id uint32) string { return fmt.Sprint("pve", id) }

// lossy returns a network that loses 2 % of the packets to the other site.
func lossy() faults {
	return faults{
		nodes: []string{"a1", "a2", "b1"},
		links: 1,
		out:   simnet.Link{Delay: time.Millisecond, Loss: 0.02},
		back:  simnet.Link{Delay: time.Millisecond},
	}
}

// soaked makes one run of a soak on that network.
func soaked(t *testing.T, file string, length, breakOff time.Duration) *whatif.Report {
	t.Helper()

	f := lossy()
	f.breakOff = breakOff
	f.run = func(ctx context.Context, c measure.Config) (whatif.Measured, error) {
		c.For = length
		soak, err := measure.OpenSoak(file, c, nodeName, false)
		if err != nil {
			return whatif.Measured{}, err
		}
		defer soak.Close()

		soak.Load = func(_, _ time.Time) []string { return []string{"a backup"} }
		return soak.Run(ctx)
	}
	return measured(t, f, 1)
}

// TestSoakEqualsRun: saving and joining the minutes changes no figure.
func TestSoakEqualsRun(t *testing.T) {
	tier.NoRace(t)

	const length = 150 * time.Second
	f := lossy()
	f.run = func(ctx context.Context, c measure.Config) (whatif.Measured, error) {
		c.For = length
		return measure.Run(ctx, c)
	}
	want := measured(t, f, 1).Check

	file := filepath.Join(t.TempDir(), "soak")
	for _, run := range []string{"measured", "read again"} {
		got := soaked(t, file, length, 0).Check

		samePath := func(a, b whatif.Path) bool { return a.Probes == b.Probes && *a.Full == *b.Full }
		if got.Length != want.Length || got.Gap != want.Gap || !slices.EqualFunc(got.Paths, want.Paths, samePath) {
			t.Errorf("%s:\n got %+v\nwant %+v", run, got, want)
		}
		if !slices.Equal(got.Load, []string{"a backup"}) {
			t.Errorf("%s: load %q", run, got.Load)
		}
	}
}

// TestSoakContinues: after Ctrl-C, and after a crash in the middle of a write, a soak measures what is missing.
func TestSoakContinues(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	const length = 100 * time.Second
	file := filepath.Join(t.TempDir(), "soak")

	first := soaked(t, file, length, 70*time.Second)
	if !strings.Contains(strings.Join(first.Reasons, "\n"), "the result so far") {
		t.Errorf("an incomplete soak does not say so: %q", first.Reasons)
	}
	whole := readFile(t, file)
	torn := whole[:len(whole)-40]

	for name, c := range map[string]struct {
		content []byte
		kept    time.Duration
	}{
		"Ctrl-C":        {whole, 70 * time.Second},
		"crash":         {torn, 55 * time.Second},
		"power failure": {slices.Concat(torn, make([]byte, 4096)), 55 * time.Second},
	} {
		writeFile(t, file, c.content)
		if kept := soaked(t, file, 2*time.Second, 0).Check.Length.Duration(); (kept - c.kept).Abs() > time.Second {
			t.Errorf("%s: %v were kept, want %v", name, kept, c.kept)
		}

		soaked(t, file, length, 0)
		for _, p := range soaked(t, file, length, 0).Check.Paths {
			if want := uint64(length / (50 * time.Millisecond)); p.Sent > want || p.Sent < want-5 {
				t.Errorf("%s: %d probes to %s, want %d", name, p.Sent, p.Peer, want)
			}
		}
	}
}

// firstConfig returns the measurement in testdata/version1.json.gz, which is complete with ten seconds.
func firstConfig() measure.Config {
	local := netip.MustParseAddr("192.0.2.12")
	return measure.Config{
		Local: 2, Port: port, For: 10 * time.Second,
		Interval: 50 * time.Millisecond, FullSize: 1472, FullInterval: 500 * time.Millisecond,
		Targets: []measure.Target{
			{Node: 1, Local: local, Remote: netip.MustParseAddr("192.0.2.11")},
			{Node: 3, Local: local, Remote: netip.MustParseAddr("192.0.2.13")},
		},
	}
}

// TestSoakVersion1: the totals of a file of the first release are in the answer, also those beyond its traces.
func TestSoakVersion1(t *testing.T) {
	text, err := gzip.NewReader(bytes.NewReader(readFile(t, "testdata/version1.json.gz")))
	if err != nil {
		t.Fatal(err)
	}
	var plain bytes.Buffer
	if _, err := plain.ReadFrom(text); err != nil {
		t.Fatal(err)
	}
	day := strings.NewReplacer(`"measured":11.952043259`, `"measured":86400`, `"received":238,"lost":0`, `"received":1727000,"lost":1000`)

	for name, c := range map[string]struct {
		content    []byte
		seconds    int
		sent, lost uint64
	}{
		"as written": {readFile(t, "testdata/version1.json.gz"), 11, 238, 0},
		"of a day":   {compress(day.Replace(plain.String())), 86400, 1728000, 1000},
	} {
		file := filepath.Join(t.TempDir(), "soak")
		writeFile(t, file, c.content)

		for range 2 { // the second time the file has version 2
			got := judgeFirst(t, file)
			if int(got.Length.Duration().Seconds()) != c.seconds || len(got.Paths) != 2 {
				t.Fatalf("%s: %v on %d paths", name, got.Length, len(got.Paths))
			}
			for _, p := range got.Paths {
				if p.Sent != c.sent || p.Lost() != c.lost || p.Full.Received != 24 || p.FullBytes != 1500 {
					t.Errorf("%s: %+v, full size %+v", name, p, p.Full)
				}
			}
		}
	}
}

func judgeFirst(t *testing.T, file string) *whatif.Checked {
	t.Helper()

	soak, err := measure.OpenSoak(file, firstConfig(), nodeName, false)
	if err != nil {
		t.Fatal(err)
	}
	defer soak.Close()

	m, err := soak.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if m.Cluster, err = whatif.ReadCluster("corosync.conf", conf([]string{"pve1", "pve2", "pve3"}, 1, false), nil, ""); err != nil {
		t.Fatal(err)
	}
	r, err := whatif.Check(m)
	if err != nil {
		t.Fatal(err)
	}
	return r.Check
}

// TestSoakRefused: a file that cannot be continued stays as it is, unless a fresh soak is asked for.
func TestSoakRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "soak")
	soaked(t, file, 2*time.Second, 0)
	otherPaths := readFile(t, file)
	flipped := slices.Clone(otherPaths)
	flipped[len(flipped)-6] ^= 1

	for name, c := range map[string]struct {
		content []byte
		want    error
	}{
		"other paths": {otherPaths, measure.ErrSoakForeign},
		"checksum":    {slices.Concat(flipped, compress("{}")), measure.ErrSoakDamaged},
		"text":        {[]byte("notes"), measure.ErrSoakDamaged},
		"other JSON":  {compress(`{"version": 1}`), measure.ErrSoakDamaged},
		"newer":       {compress(`{"format": "quorumwatch soak", "version": 3, "of": 7}`), measure.ErrSoakNewer},
	} {
		writeFile(t, file, c.content)
		if _, err := measure.OpenSoak(file, firstConfig(), nodeName, false); !errors.Is(err, c.want) {
			t.Errorf("%s: error %v, want %v", name, err, c.want)
		}
		if !bytes.Equal(readFile(t, file), c.content) {
			t.Errorf("%s: the file was changed", name)
		}
	}

	fresh, err := measure.OpenSoak(file, firstConfig(), nodeName, true)
	if err != nil {
		t.Fatal(err)
	}
	defer fresh.Close()

	_, err = measure.OpenSoak(file, firstConfig(), nodeName, true)
	if runtime.GOOS == "linux" && !errors.Is(err, measure.ErrSoakBusy) {
		t.Errorf("a second writer: error %v", err)
	}
}

// FuzzSoak: no content of a file causes a panic. The input is compressed here, or the checksum would stop all of it.
func FuzzSoak(f *testing.F) {
	const header = `{"format": "quorumwatch soak", "version": 2, "first": {"paths": [{"full_size": 1}]},
		"of": {"probes": "every 0s, 0 bytes every 0s, to UDP 0"}}`
	f.Add(header, `{"length": 1, "record": "AAAA", "full_size": [{"sent": 1}]}`)
	f.Add(header, "")

	f.Fuzz(func(t *testing.T, header, part string) {
		content := compress(header)
		if part != "" {
			content = append(content, compress(part)...)
		}
		file := filepath.Join(t.TempDir(), "soak")
		writeFile(t, file, content)

		soak, err := measure.OpenSoak(file, measure.Config{}, nodeName, false)
		if err != nil {
			return
		}
		defer soak.Close()

		if soak.Complete() {
			_, _ = soak.Run(t.Context())
		}
	})
}

func compress(text string) []byte {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	_, _ = z.Write([]byte(text)) // a Buffer takes everything
	_ = z.Close()
	return out.Bytes()
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()

	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func writeFile(t *testing.T, name string, content []byte) {
	t.Helper()

	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
}
