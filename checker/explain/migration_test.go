package explain_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

// taskLog returns the log of a migration of VM 100 to rowan, with some lines and then its status.
func taskLog(status string, lines ...string) string {
	text := "2026-10-12 19:22:40 starting migration of VM 100 to node 'rowan' (192.0.2.32)\n"
	for _, line := range lines {
		text += "2026-10-12 19:22:41 " + line + "\n"
	}
	return text + status
}

func storedTask(t testing.TB, name string) string {
	text, err := os.ReadFile("testdata/tasks/" + name + ".log")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTaskLogs(t *testing.T) {
	const (
		problems = "TASK ERROR: migration problems\n"
		remote   = "ERROR: online migrate failure - remote command failed with exit code 255"
		failed   = explain.CauseMigrationFailed
	)
	older := storedTask(t, "target-has-an-older-qemu")
	succeeded := taskLog("TASK OK\n", "migration status: completed", "migration finished successfully (duration 00:00:09)")

	for _, test := range []struct {
		log   string
		cause explain.Cause
		says  string
	}{
		{older, failed, "^The migration of VM 214 to rowan failed at 19:22:42.*older QEMU.*'9.2.0'.*upgrade the target"},
		{"> " + strings.ReplaceAll(older, "\n", "\r\n> "), failed, "VM 214.*older QEMU"},
		{storedTask(t, "stale-host-key"), failed, "^The migration to alder failed.*host key.*pvecm updatecerts"},
		{storedTask(t, "two-addresses-in-the-migration-network"), failed, "^The migration to hazel failed.*more than one address.*198.51.100.0/24"},
		{taskLog(problems, "[rowan] bridge 'vmbr7' does not exist", "[rowan] start failed: QEMU exited with code 1", remote), failed, "lacks a bridge.*vmbr7"},
		{taskLog(problems, "[rowan] kvm: odd thing", "[rowan] start failed: QEMU exited with code 1", remote), failed, "does not recognize the reason.*odd thing"},
		{taskLog("", "ERROR: storage migration for 'a:vm-100-disk-0' to storage 'a' failed - x", "cannot receive: out of space", remote), failed, "storage is full"},
		{taskLog(problems, "migration status: completed", "ERROR: fstrim failed - x"), failed, "moved the guest, but.*fstrim"},
		{taskLog(problems, "migration status: completed", "ERROR: tunnel replied 'ERR: resume failed - VM 100 not running' to command 'resume 100'"), failed, "may be stopped now.*qm status"},
		{taskLog(problems, "[rowan] kvm: odd thing", remote, "aborting phase 2 - cleanup resources", "can't lock file 'x' - got timeout"), failed, "odd thing"},
		{taskLog(problems, "volume pve/vm-100-disk-0 already exists - importing with a different name", "ERROR: odd thing"), failed, "does not recognize the reason.*odd thing"},
		{taskLog(problems, "can't migrate local disk 'a:vm-101-disk-0': owned by other VM (owner = VM 101)", "ERROR: can't migrate VM - check log"), failed, "owned by other VM"},
		{taskLog(problems, "can't migrate local disk 'a:b': can't live migrate attached local disks without with-local-disks option"), failed, "add --with-local-disks"},
		{"2026-10-12 19:22:41 [rowan] bridge 'vmbr7' does not exist\n2026-10-12 19:22:41 [rowan] start failed: QEMU exited with code 1\n", failed, "lacks a bridge"},
		{"Requesting HA migration for VM 100 to node rowan\ncannot migrate resource 'vm:100' to node 'rowan':\nTASK ERROR: exit code 2\n", failed, "HA rule does not allow"},
		{storedTask(t, "only-the-cleanup-fails"), failed, "moved the guest.*could not release a volume.*Before it returns"},
		{storedTask(t, "own-ssh-key-is-broken"), failed, "private key of root on the source.*ssh-keygen -y"},
		{storedTask(t, "pool-of-the-target-is-locked"), failed, "encrypted.*inherited key must be loaded.*zfs load-key"},
		{storedTask(t, "task-log-with-month-names"), failed, "VM 126 to birch failed at 09:02:40.*attic"},
		{storedTask(t, "task-log-without-its-ends"), failed, "already has a volume"},
		{storedTask(t, "task-log-without-times"), failed, "folder of its node.*mp0"},
		{storedTask(t, "vm-ends-on-the-target"), failed, "VM 318 to birch.*may be stopped now.*start it"},
		{storedTask(t, "volume-is-busy-on-the-target"), failed, "cannot activate a logical volume.*dmsetup ls"},
		{strings.ReplaceAll(older, "\n", "\r"), failed, "^The migration of VM 214 to rowan failed at 19:22:42.*older QEMU[^\r]*$"},
		{taskLog("", "[rowan] bridge 'vmbr7' does not exist"), failed, "VM 100 to rowan failed.*lacks a bridge"},
		{taskLog("Host key verification failed.\n"), failed, "VM 100 to rowan failed.*host key"},
		{taskLog("", "ERROR: odd thing", "stopping NBD storage migration server on target."), failed, "does not recognize the reason.*odd thing"},
		{strings.ReplaceAll(taskLog("", "ERROR: storage 'nas' is not online"), "\n", "\r"), failed, "failed at 19:22:41.*not active"},
		{taskLog("", "can't lock file 'x' - got timeout", "migration active, transferred 1.0 GiB"), explain.CauseUnknown, "does not finish"},
		{succeeded, explain.CauseNone, "^The migration of VM 100 to rowan succeeded"},
		{older + succeeded + older, failed, "VM 214.*1 other incident"},
		{taskLog("", "migration active, transferred 1.0 GiB of 8.0 GiB VM-state"), explain.CauseUnknown, "does not finish"},
		{"Requesting HA migration for VM 100 to node rowan\nTASK OK\n", explain.CauseUnknown, "VM 100 to rowan does not finish.*pvenode task log"},
		{"TASK ERROR: CT is locked (backup)\n", explain.CauseUnknown, "^The task failed.*has locked the guest"},
	} {
		r := read(t, map[string][]byte{"task.log": []byte(test.log)}).Explain()
		if answer := strings.Join(r.Answer, " "); r.Cause != test.cause || !regexp.MustCompile(test.says).MatchString(answer) || len(r.Covers) > 0 {
			t.Errorf("%s\n%s: %s\n%v", test.log, r.Cause, answer, r.Covers)
		}

		l := read(t, map[string][]byte{"quokka.log": []byte(test.log)})
		l.Redact()
		hidden := l.Explain()
		if leak := regexp.MustCompile(`rowan|alder|hazel|quokka|192\.0\.2|198\.51`).FindString(fmt.Sprint(*hidden)); leak != "" || hidden.Cause != r.Cause {
			t.Errorf("redacted, it has %q: %+v", leak, hidden)
		}
	}
}

// TestTaskBesideFence: a task in the same text changes nothing about a fence, and is told after it.
func TestTaskBesideFence(t *testing.T) {
	files := pastedFolders(t)["host-fence"]
	want := read(t, files).Explain()

	for name, text := range files {
		files[name] = append([]byte(storedTask(t, "stale-host-key")), text...)
		break
	}
	got := read(t, files).Explain()

	if got.Cause != want.Cause || got.Answer[0] != want.Answer[0] || !strings.Contains(words(got), "The migration to alder failed") {
		t.Errorf("%s: %v", got.Cause, got.Answer)
	}
}

// TestMigrationInJournal: the answer leads to the log of the task, and keeps another finding.
func TestMigrationInJournal(t *testing.T) {
	const upid = "UPID:elm:0000A1B2:00C3D4E5:68EBFFE0:qmigrate:100:quokka@pve!token:"
	line := func(second int, text string) string {
		return fmt.Sprintf("2026-05-03T11:00:%02dZ elm %s\n", second, text)
	}
	ended := func(program, status string) string {
		return line(5, program+"[7]: <root@pam> end task "+upid+" "+status)
	}

	for text, says := range map[string]string{
		ended("pvedaemon", "migration problems"):                       "^The migration of vm:100 failed.*pvenode task log '" + upid + "' \\| quorumwatch explain -` on elm",
		line(5, "pve-ha-lrm[7]: service vm:100 not moved - odd thing"): "^HA could not move vm:100.*does not recognize the reason.*odd thing",
		line(5, "pve-ha-lrm[7]: service ct:100 not moved - node 'fir' runs Proxmox VE 9.2.20, keeping the guest identity requires "+
			"9.2.33 or newer - upgrade the node first"): "^HA could not move ct:100.*older Proxmox VE.*upgrade the target first",
		ended("pvedaemon", "WARNINGS: 1"): "^These logs",

		ended("pvedaemon", "migration aborted") + line(9, "kernel: perl[7]: segfault at 0 ip 1 sp 2 error 4 in perl"): "^The migration.*segfault",

		ended("pve-ha-lrm", "migration aborted") + line(5, "pve-ha-lrm[7]: service vm:100 not moved (migration error)") +
			line(15, "pve-ha-crm[8]: service 'vm:100' - migration failed (exit code 1)"): "^HA could not move vm:100.*" + upid + ".*on elm.$",
	} {
		l := read(t, map[string][]byte{"elm.log": []byte(text)})
		if answer := strings.Join(l.Explain().Answer, " "); !regexp.MustCompile(says).MatchString(answer) {
			t.Errorf("%s%s", text, answer)
		}

		hidden := read(t, map[string][]byte{"elm.log": []byte(text)})
		hidden.Redact()
		if r := hidden.Explain(); regexp.MustCompile("elm|quokka").MatchString(fmt.Sprint(*r)) || r.Cause != l.Explain().Cause {
			t.Errorf("redacted: %+v", r)
		}
	}
}

func TestNoAllClearFromUnknownLines(t *testing.T) {
	const healthy = "2026-05-03T10:00:00Z elm pmxcfs[7]: [dcdb] notice: data verification successful\n"
	r := read(t, map[string][]byte{"elm.log": []byte(healthy + "2026-05-03T11:00:00Z elm pmxcfs[7]: [dcdb] notice: something new")}).Explain()
	if !strings.HasSuffix(r.Answer[0], "as far as quorumwatch understands them.") {
		t.Error(r.Answer)
	}

	for _, line := range []string{"corosync[7]: debug   [TOTEM ] Something new", "pmxcfs[7]: [dcdb] notice: something new", "nginx[7]: something new"} {
		r := read(t, map[string][]byte{"elm.log": []byte("2026-05-03T11:00:00Z elm " + line)}).Explain()
		if r.Cause != explain.CauseUnknown || regexp.MustCompile(`no fault|no problem|nor a fault`).MatchString(words(r)) {
			t.Errorf("%s: %s: %v", line, r.Cause, r.Answer)
		}
	}
}

func FuzzTask(f *testing.F) {
	f.Add(storedTask(f, "stale-host-key"))
	f.Add(storedTask(f, "target-has-an-older-qemu"))

	f.Fuzz(func(t *testing.T, text string) {
		l := &explain.Logs{}
		if _, err := l.Read("task.log", strings.NewReader(text+"\nTASK ERROR: migration aborted\n"), latest); err != nil {
			return
		}
		l.Redact()
		if r := l.Explain(); len(r.Answer) == 0 {
			t.Error("no answer")
		}
	})
}

// BenchmarkIncidents explains the logs of three nodes with a short cut every 20 minutes. The time for one incident must not
// grow with their number.
func BenchmarkIncidents(b *testing.B) {
	for _, count := range []int{125, 500, 1500} {
		files := map[string][]byte{}
		for node, peer := range map[string]int{"n1": 3, "n2": 3, "n3": 1} {
			alone := "[QUORUM] Members[2]: 1 2"
			if node == "n3" {
				alone = "[QUORUM] This node is within the non-primary component and will NOT provide any services."
			}

			for k := range count {
				add := func(second int, text string) {
					at := time.Date(2026, 1, 1, 0, 20*k, second, 0, time.UTC)
					files[node] = fmt.Appendf(files[node], "%s %s corosync[1]:   %s\n", at.Format(time.RFC3339), node, text)
				}
				add(0, fmt.Sprintf("[KNET  ] link: host: %d link: 0 is down", peer))
				add(3, "[TOTEM ] A processor failed, forming new configuration.")
				add(8, alone)
				add(20, fmt.Sprintf("[KNET  ] rx: host: %d link: 0 is up", peer))
				add(40, "[QUORUM] This node is within the primary component and will provide service.")
				add(40, "[QUORUM] Members[3]: 1 2 3")
			}
		}

		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				if r := read(b, files).Explain(); len(r.Incidents) < count {
					b.Fatalf("%d incidents", len(r.Incidents))
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*count), "µs/incident")
		})
	}
}
