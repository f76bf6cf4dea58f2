package machine

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const (
	qemu  = "qemu-system-x86_64"
	needs = "the machine needs QEMU and Debian's tools: .ci/deps qemu-system-x86 mmdebstrap genext2fs debian-archive-keyring"
)

// TestMachine checks the layouts and the package on a whole machine. MACHINE names a folder that keeps Debian's disk between
// runs, and LAYOUTS, such as "ovs|mesh", selects some layouts.
func TestMachine(t *testing.T) {
	tier.Full(t)

	if _, err := exec.LookPath(qemu); err != nil {
		if os.Getenv("CI") == "true" && os.Geteuid() == 0 {
			t.Fatal(needs)
		}
		t.Skip(needs)
	}

	dir := cmp.Or(os.Getenv("MACHINE"), t.TempDir())
	if _, err := os.Stat(dir + "/disk.ext2"); err != nil {
		run(t, "testdata/bootstrap.sh", dir)
	}

	scenes := boot(t, dir, share(t))
	if len(scenes) == 0 {
		t.Fatal("the machine has recorded nothing")
	}

	for _, l := range layouts {
		if lines := scenes[l.name]; len(lines) > 0 {
			t.Run(l.name, func(t *testing.T) { checkScenes(t, l, lines) })
		}
	}
}

func checkScenes(t *testing.T, l layout, lines []string) {
	recording := make(Recording, len(lines))
	for k, line := range lines {
		if err := json.Unmarshal([]byte(line), &recording[k]); err != nil {
			t.Fatal(err)
		}
	}

	if golden.Update() {
		if err := os.WriteFile("testdata/"+l.name+".jsonl", []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	l.check(t, recording)
}

func run(t *testing.T, program string, args ...string) {
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, needs)
	}
}

// share returns the folder that the machine sees as /mnt. It has the scripts, this test, and the package from make deb.
func share(t *testing.T) string {
	const script = `
		make -C ../../.. deb ARCH=amd64
		cp "$(ls -t ../../../dist/release/quorumwatch_*_amd64.deb | head -n 1)" "$1/quorumwatch.deb"
		cp testdata/*.sh testdata/corosync.conf "$1"
		GOOS=linux GOARCH=amd64 CGO_ENABLED=0 go test -c -o "$1/machine.test"
		echo "$2" >"$1/selected"`

	dir := t.TempDir()
	run(t, "sh", "-ec", script, "sh", dir, cmp.Or(os.Getenv("LAYOUTS"), ".*"))

	return dir
}

// kernelOptions make systemd run init.sh in place of the usual services. With random addresses, the emulator would translate
// a program anew at each start.
const kernelOptions = "root=/dev/vda rw console=ttyS0 quiet loglevel=2 panic=-1 mitigations=off cryptomgr.notests norandmaps " +
	"net.ifnames=0 systemd.hostname=pve1 systemd.firstboot=off systemd.mount-extra=shared:/mnt:9p:ro,trans=virtio,cache=loose " +
	`systemd.run="sh /mnt/init.sh" systemd.run_success_action=poweroff-immediate systemd.run_failure_action=poweroff-immediate`

// boot runs the machine to its end, and returns the scenes of each layout. It emulates the processor, so that it works
// inside other virtual machines. No cable leaves the machine, and its disk stays as it is.
func boot(t *testing.T, dir, shared string) map[string][]string {
	socket := filepath.Join(t.TempDir(), "monitor")
	args := []string{
		"-accel", "tcg", "-smp", "2", "-m", "2048", "-nodefaults", "-display", "none", "-no-reboot",
		"-kernel", dir + "/vmlinuz", "-initrd", dir + "/initrd", "-append", kernelOptions,
		"-drive", "file=" + dir + "/disk.ext2,format=raw,if=virtio,snapshot=on",
		"-virtfs", "local,path=" + shared + ",mount_tag=shared,security_model=none,readonly=on",
		"-chardev", "stdio,id=out,mux=on", "-serial", "chardev:out", "-device", "virtio-serial", "-device", "virtconsole,chardev=out",
		"-monitor", "unix:" + socket + ",server,nowait",
	}
	for cable := 1; cable <= 4; cable++ {
		for _, end := range []string{"eno", "t"} {
			name := fmt.Sprint(end, cable)
			args = append(args,
				"-netdev", fmt.Sprintf("hubport,id=plug-%s,hubid=%d", name, cable),
				"-device", fmt.Sprintf("virtio-net-pci,id=%s,netdev=plug-%[1]s,speed=1000,duplex=full,romfile=", name))
		}
	}

	cmd := exec.CommandContext(t.Context(), qemu, args...)
	out, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}

	scenes, passed := converse(t, out, socket)
	if err := cmd.Wait(); err != nil || !passed {
		t.Errorf("the test in the machine has not passed; QEMU's error: %v", err)
	}

	return scenes
}

// converse reads the machine's console, and passes its requests on to QEMU's monitor.
func converse(t *testing.T, console io.Reader, socket string) (scenes map[string][]string, passed bool) {
	scenes = map[string][]string{}

	var monitor net.Conn
	var trials int
	lines := bufio.NewScanner(console)
	lines.Buffer(nil, 1<<20)

	for lines.Scan() {
		switch word, rest, _ := strings.Cut(lines.Text(), " "); word {
		case forRecord:
			name, scene, _ := strings.Cut(rest, " ")
			scenes[name] = append(scenes[name], scene)
		case forTrial:
			t.Log(rest)
			trials++
		case forMonitor:
			if monitor == nil {
				monitor = dial(t, socket)
			}
			fmt.Fprintln(monitor, rest)
		default:
			t.Log(lines.Text())
			passed = passed || word == "PASS"
		}
	}
	t.Logf("%d answers of preflight were tried", trials)

	return scenes, passed
}

func dial(t *testing.T, socket string) net.Conn {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go func() { _, _ = io.Copy(io.Discard, conn) }()

	return conn
}
