package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const resetLog = `2026-03-02T04:10:01+00:00 pve1 corosync[1201]:   [KNET  ] link: host: 2 link: 0 is down
2026-03-02T04:10:07+00:00 pve1 corosync[1201]:   [TOTEM ] A new membership (1.2a) was formed. Members left: 2
2026-03-02T04:10:07+00:00 pve1 pmxcfs[1100]: [status] notice: node lost quorum
2026-03-02T04:11:03+00:00 pve1 watchdog-mux[700]: client watchdog expired - disable watchdog updates
`

const failedUnit = `root@pve1:~# systemctl status corosync
× corosync.service - Corosync Cluster Engine
     Loaded: loaded (/lib/systemd/system/corosync.service; enabled; preset: enabled)
     Active: failed (Result: exit-code) since Mon 2026-03-02 04:10:01 UTC; 2min 3s ago
   Duration: 3d 2h 1min
       Docs: man:corosync
             man:corosync.conf
    Process: 1201 ExecStart=/usr/sbin/corosync -f $COROSYNC_OPTIONS (code=exited, status=8)
   Main PID: 1201 (code=exited, status=8)
        CPU: 9ms

Mar 02 04:10:01 pve1 corosync[1201]:   [MAIN  ] Could not open /etc/corosync/authkey: No such file or directory
Mar 02 04:10:01 pve1 systemd[1]: corosync.service: Failed with result 'exit-code'.
`

// explained returns what explain prints for an input, which it gets as a file or through a pipe.
func explained(t *testing.T, input []byte, piped bool) (stdout, stderr string) {
	t.Helper()

	cmd := exec.Command("quorumwatch", "explain", "-")
	cmd.Env = append(os.Environ(), "TZ=UTC")
	cmd.Stdin = bytes.NewReader(input)
	if !piped {
		cmd.Args[2] = filepath.Join(t.TempDir(), "input")
		if err := os.WriteFile(cmd.Args[2], input, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil && complaints.Len() == 0 {
		t.Fatal(err)
	}

	return string(out), complaints.String()
}

// packed returns a tar and a zip with a log, and with a member that is none.
func packed(t *testing.T, log []byte) (asTar, asZip []byte) {
	t.Helper()

	var tarFile, zipFile bytes.Buffer
	tars := tar.NewWriter(&tarFile)
	zips := zip.NewWriter(&zipFile)

	for i, content := range [][]byte{[]byte("Here are the logs.\n"), log} {
		name := []string{"README", "logs/syslog"}[i]

		headerErr := tars.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content)), ModTime: time.Now()})
		_, tarErr := tars.Write(content)
		member, err := zips.Create(name)
		if err == nil {
			_, err = member.Write(content)
		}
		if err := errors.Join(headerErr, tarErr, err); err != nil {
			t.Fatal(err)
		}
	}

	if err := errors.Join(tars.Close(), zips.Close()); err != nil {
		t.Fatal(err)
	}

	return tarFile.Bytes(), zipFile.Bytes()
}

func gzipped(t *testing.T, content []byte) []byte {
	t.Helper()

	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(content)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}

	return out.Bytes()
}

// TestExplainOtherForms expects the answer of the plain log from archives and from journalctl -o with-unit.
func TestExplainOtherForms(t *testing.T) {
	tier.NoRace(t)

	want, _ := explained(t, []byte(resetLog), false)
	if !strings.HasPrefix(want, "pve1 was fenced") {
		t.Fatal(want)
	}

	asTar, asZip := packed(t, []byte(resetLog))
	zipInTar, zipInZip := packed(t, asZip)
	_, rotated := packed(t, gzipped(t, []byte(resetLog)))

	header := regexp.MustCompile(`(?m)^(.{10})T(.{8})\+00:00 (\S+) ([a-z-]+)`)
	withUnit := header.ReplaceAllString(strings.ReplaceAll(resetLog, "pmxcfs", "pve-cluster"), "Mon $1 $2 UTC $3 $4.service")

	for name, input := range map[string][]byte{
		"tar": asTar, "tar.gz": gzipped(t, asTar), "zip": asZip, "zip in tar": zipInTar, "zip in zip": zipInZip,
		"gzip in zip": rotated, "with-unit": []byte(withUnit),
	} {
		for _, piped := range []bool{false, true} {
			if got, stderr := explained(t, input, piped); got != want || stderr != "" {
				t.Errorf("%s, piped %v: %s%s\nwant %s", name, piped, stderr, got, want)
			}
		}
	}
}

func TestExplainDamagedArchives(t *testing.T) {
	asTar, asZip := packed(t, []byte(resetLog))

	deep := asTar
	for range 4 {
		deep, _ = packed(t, deep)
	}

	for want, input := range map[string][]byte{
		"the file is truncated":    asTar[:bytes.Index(asTar, []byte("watchdog-mux"))],
		"damaged or incomplete":    asZip[:len(asZip)/2],
		"packed more than 4 times": deep,
	} {
		if _, stderr := explained(t, input, false); !strings.Contains(stderr, want) {
			t.Errorf("%q, want %q", stderr, want)
		}
	}
}

func TestExplainSystemctlStatus(t *testing.T) {
	got, stderr := explained(t, []byte(failedUnit), true)

	summary, _, _ := strings.Cut(got, "\n\n")
	if !strings.Contains(summary, "/etc/corosync/authkey") || strings.Contains(got, "skipped") || stderr != "" {
		t.Error(stderr, got)
	}
	if !strings.Contains(got, "copy /etc/corosync/authkey") || strings.Contains(got, "correct /etc/corosync/corosync.conf") {
		t.Errorf("the advice is not about the key:\n%s", got)
	}
}
