package host

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
)

// TestReadHangs: a read that hangs takes a limited time and one goroutine, and the file is read again afterwards.
func TestReadHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		var calls atomic.Int32
		read := bounded(func(string) ([]byte, error) {
			calls.Add(1)
			<-back
			return []byte("text"), nil
		})
		for range 3 {
			started := time.Now()
			if _, err := read("/etc/pve/corosync.conf"); err == nil || !strings.Contains(err.Error(), "/etc/pve/corosync.conf: read timed out") {
				t.Errorf("%v", err)
			}
			if took := time.Since(started); took != ReadWait || calls.Load() != 1 {
				t.Errorf("took %v, %d calls", took, calls.Load())
			}
		}
		close(back)
		synctest.Wait()
		if text, err := read("/etc/pve/corosync.conf"); string(text) != "text" || err != nil {
			t.Errorf("afterwards: %q, %v", text, err)
		}
	})
}

// TestOnlyRegularFiles: a FIFO or a device instead of a file is an error at once.
func TestOnlyRegularFiles(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "authkey")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{fifo, "/dev/zero", t.TempDir()} {
		if _, err := ReadFile(name); err == nil || !strings.Contains(err.Error(), "not a regular file") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLogOf: the agent follows the file that Corosync writes.
func TestLogOf(t *testing.T) {
	for word, want := range map[string]string{"yes": "/var/log/c.log", "on": "/var/log/c.log", "no": "", "off": ""} {
		conf := filepath.Join(t.TempDir(), "corosync.conf")
		text := corosynctest.StretchedConf(1) + "\nlogging {\n  to_logfile: " + word + "\n  logfile: /var/log/c.log\n}\n"
		if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := LogOf(conf, ""); got.File != want || err != nil {
			t.Errorf("to_logfile: %s: %q, %v", word, got.File, err)
		}
		if got, err := LogOf(conf, "/named"); got.File != "/named" || err != nil {
			t.Errorf("the operator names a file: %q, %v", got.File, err)
		}
	}
	missing := filepath.Join(t.TempDir(), "corosync.conf")
	if _, err := LogOf(missing, ""); err == nil {
		t.Error("no corosync.conf: no error")
	}
	if _, err := LogOf(missing, "/named"); err != nil {
		t.Errorf("the operator names a file: %v", err)
	}
}
