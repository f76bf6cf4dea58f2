package collect

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// failedLogs has logs of failed migrations, by their target and reason.
var failedLogs = map[string]string{
	"rowan: Installed QEMU version '9.2.0' is too old to run machine type 'pc-q35-10.0+pve1', please upgrade node 'rowan'": `2026-10-12 19:22:40 starting migration of VM 214 to node 'rowan' (192.0.2.32)
2026-10-12 19:22:40 starting VM 214 on remote node 'rowan'
2026-10-12 19:22:41 [rowan] Installed QEMU version '9.2.0' is too old to run machine type 'pc-q35-10.0+pve1', please upgrade node 'rowan'
2026-10-12 19:22:41 ERROR: online migrate failure - remote command failed with exit code 255
2026-10-12 19:22:42 ERROR: migration finished with problems (duration 00:00:02)
TASK ERROR: migration problems`,

	": Host key verification failed.": `2026-08-03 08:15:51 Host key verification failed.
2026-08-03 08:15:51 ERROR: migration aborted (duration 00:00:00): Can't connect to destination address using public key
TASK ERROR: migration aborted`,

	"rowan: bridge 'vmbr7' does not exist": `2026-10-12 19:22:40 starting migration of VM 214 to node 'rowan' (192.0.2.32)
2026-10-12 19:22:41 [rowan] bridge 'vmbr7' does not exist
2026-10-12 19:22:41 [rowan] kvm: -netdev type=tap,id=net0: network script /usr/libexec/qemu-server/pve-bridge failed with status 512
2026-10-12 19:22:41 ERROR: online migrate failure - remote command failed with exit code 255
TASK ERROR: migration problems`,

	"hazel: could not get migration ip: multiple, different, IP address configured for network '198.51.100.0/24'": `could not get migration ip: multiple, different, IP address configured for network '198.51.100.0/24'
TASK ERROR: command 'ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=hazel' root@192.0.2.23 pvecm mtunnel' failed: exit code 255`,
}

func TestOutcome(t *testing.T) {
	for want, log := range failedLogs {
		if target, reason := explain.FailedMigration(strings.NewReader(log), time.Now()); target+": "+reason != want {
			t.Errorf("got %q and %q, want %s", target, reason, want)
		}
	}
}

// TestFailures: only the failures after the last success to a target count.
func TestFailures(t *testing.T) {
	f := files{fstest.MapFS{}}
	for i, task := range []string{"b1 aborted", "b1 OK", "a2 aborted", "b1 aborted", "b1 problems", "a2 WARNINGS: 1"} {
		target, status, _ := strings.Cut(task, " ")
		f.task("qmigrate", time.Duration(10-i)*time.Hour, time.Minute, strings.Replace(migrationLog, "b1", target, 1))

		index := f.MapFS[tasksDir+"/index"]
		index.Data = []byte(strings.TrimSuffix(string(index.Data), "OK\n") + status + "\n")
	}

	all := readFailures(f, readIndex(f), now.Add(-24*time.Hour))
	if len(all) != 1 || fmt.Sprint(all[0].Target, " ", all[0].Count, " ", all[0].Guest, " ", all[0].Reason) != "b1 2 100 problems" {
		t.Errorf("%+v", all)
	}
}

func FuzzOutcome(f *testing.F) {
	for _, log := range failedLogs {
		f.Add(log)
	}

	f.Fuzz(func(t *testing.T, log string) {
		target, reason := explain.FailedMigration(io.LimitReader(strings.NewReader(log), longestLog), time.Now())
		if plain := format.Plain(log) == log; plain && (!strings.Contains(log, target) || !strings.Contains(log, reason)) {
			t.Errorf("the log lacks %q or %q", target, reason)
		}
	})
}
