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
	"runtime"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const qemu = "qemu-system-x86_64"

// TestMachine checks the layouts on a real kernel. MACHINE names a folder that keeps Debian's packages between runs, and
// LAYOUTS, such as "ovs|mesh", selects some layouts.
func TestMachine(t *testing.T) {
	tier.Nightly(t)

	if _, err := exec.LookPath(qemu); err != nil || runtime.GOARCH != "amd64" {
		t.Skip("needs an amd64 host with QEMU: apt-get install qemu-system-x86")
	}
	if exec.Command("apt-cache", "show", "linux-image-amd64").Run() != nil {
		t.Skip("needs Debian's packages: apt does not know linux-image-amd64")
	}

	dir := cmp.Or(os.Getenv("MACHINE"), t.TempDir())
	pack(t, dir)

	scenes := boot(t, dir)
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

// pack writes the machine's kernel and its root file system, which has this test in it.
func pack(t *testing.T, dir string) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	const script = `
		[ -e "$1/tools/depmod" ] || testdata/unpack.sh "$1"
		cp testdata/init.sh "$1/root/init"
		cp testdata/layouts.sh "$1/root/"
		cp "$2" "$1/root/machine.test"
		echo "$3" >"$1/root/layouts"
		cd "$1/root" && find . | bin/busybox cpio -o -H newc >../initrd`

	cmd := exec.Command("sh", "-ec", script, "sh", dir, self, cmp.Or(os.Getenv("LAYOUTS"), ".*"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// boot runs the machine to its end, and returns the scenes of each layout. It emulates the processor, so that it works
// inside other virtual machines. No cable leaves the machine.
func boot(t *testing.T, dir string) map[string][]string {
	socket := filepath.Join(t.TempDir(), "monitor")
	args := []string{
		"-accel", "tcg", "-smp", "2", "-m", "768", "-nodefaults", "-display", "none", "-no-reboot",
		"-kernel", dir + "/vmlinuz", "-initrd", dir + "/initrd",
		"-append", "console=hvc0 loglevel=2 panic=-1 mitigations=off cryptomgr.notests",
		"-chardev", "stdio,id=out", "-device", "virtio-serial", "-device", "virtconsole,chardev=out",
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
	lines := bufio.NewScanner(console)
	lines.Buffer(nil, 1<<20)

	for lines.Scan() {
		switch word, rest, _ := strings.Cut(lines.Text(), " "); word {
		case forRecord:
			name, scene, _ := strings.Cut(rest, " ")
			scenes[name] = append(scenes[name], scene)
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
