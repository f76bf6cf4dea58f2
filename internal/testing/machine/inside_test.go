package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
)

// The machine begins the lines that are meant for TestMachine with these words.
const (
	forMonitor = "@monitor"
	forRecord  = "@record"
	forTrial   = "@trial"
)

// TestInside runs in the machine. It builds each layout, prints its scenes, and tries the answers of preflight.
func TestInside(t *testing.T) {
	if os.Getenv("INSIDE") == "" {
		return
	}

	for _, l := range layouts {
		t.Run(l.name, func(t *testing.T) {
			b := &bench{T: t, layout: l}
			b.shell("reset; layout_" + l.name)
			b.settle()
			b.record("", false)
			if b.watcher.Changed() {
				t.Error("the sound layout seems to change")
			}

			b.startCluster()
			answers := b.askLinks()

			for _, ports := range l.pulls {
				b.cables(ports, "off")
				scene := b.record("pull "+ports, b.watcher.Changed())
				b.try(answers, ports)
				b.tryOtherLink(ports, scene.Broken)
				b.cables(ports, "on")
				b.settle()
				b.awaitWholeCluster()
			}

			for _, event := range l.events {
				b.shell("event_" + event)
				b.await("a change", b.watcher.Changed)
				if event == "outside" { // LACP takes several steps.
					b.await("a lost port", func() bool { return len(b.read()[0].Bonds[0].Down) > 0 })
					time.Sleep(4 * time.Second)
				}
				b.record(event, true)
			}
		})
	}
}

// bench is a layout while it is built.
type bench struct {
	*testing.T
	layout  layout
	watcher netdev.Watcher
}

// command returns a shell command that may call the functions of the scripts in testdata.
func command(script string) *exec.Cmd {
	return exec.Command("sh", "-ec", ". /mnt/layouts.sh; . /mnt/cluster.sh; "+script)
}

func (b *bench) shell(script string) {
	cmd := command(script)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stdout
	if err := cmd.Run(); err != nil {
		b.Fatalf("%s: %v", script, err)
	}
}

func (b *bench) await(what string, done func() bool) {
	for start := time.Now(); !done(); time.Sleep(250 * time.Millisecond) {
		if time.Since(start) > 3*time.Minute {
			b.Fatalf("waited in vain for %s; broken links %v; %+v", what, broken(time.Second), b.read())
		}
	}
}

func (b *bench) read() []nic.Interface {
	found, err := b.watcher.Read(Ends())
	if err != nil || len(found) != 2 {
		b.Fatalf("found %+v: %v", found, err)
	}

	return found
}

// cables pulls or plugs both ends of some cables.
func (b *bench) cables(ports, state string) {
	for port := range strings.FieldsSeq(ports) {
		fmt.Println(forMonitor, "set_link", port, state)
		fmt.Println(forMonitor, "set_link", strings.Replace(port, "eno", "t", 1), state)

		b.await("the carrier of "+port, func() bool {
			text, _ := os.ReadFile("/sys/class/net/" + port + "/operstate")
			return (string(text) == "up\n") == (state == "on")
		})
	}
}

// settle waits until both links work, the bonds are whole, and LLDP has been heard.
func (b *bench) settle() {
	unsettled := func(i nic.Interface) bool {
		negotiates := func(x nic.Bond) bool { return len(x.Down) > 0 || x.Alone != (b.layout.name == "lacp_alone") }
		unheard := func(p nic.Port) bool { return b.layout.name == "one_switch" && p.SwitchName != "sw1" }

		return slices.ContainsFunc(i.Bonds, negotiates) || slices.ContainsFunc(i.Ports, unheard)
	}

	b.await("a sound layout", func() bool {
		return len(broken(200*time.Millisecond)) == 0 && !slices.ContainsFunc(b.read(), unsettled)
	})
}

func (b *bench) record(event string, noticed bool) Scene {
	patience := 700 * time.Millisecond
	if len(b.read()[0].Bonds) > 0 {
		patience = 2 * time.Second
	}

	s := Scene{Event: event, Noticed: noticed, Broken: broken(patience)}
	b.read()
	s.Network = b.watcher.Snapshot()

	text, err := json.Marshal(s)
	if err != nil {
		b.Fatal(err)
	}
	fmt.Println(forRecord, b.layout.name, string(text))

	return s
}

// broken returns the links on which a peer does not answer in time.
func broken(patience time.Duration) (links []int) {
	var mu sync.Mutex
	var wg sync.WaitGroup

	for _, end := range Ends() {
		for _, peer := range end.Peers {
			wg.Go(func() {
				if !answers(end.Addr, peer, patience) {
					mu.Lock()
					defer mu.Unlock()
					links = append(links, end.Link)
				}
			})
		}
	}
	wg.Wait()
	slices.Sort(links)

	return slices.Compact(links)
}

// answers reports whether a peer says that a port is closed, which takes a packet in each direction.
func answers(from, to netip.Addr, patience time.Duration) bool {
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: from.AsSlice()}, &net.UDPAddr{IP: to.AsSlice(), Port: 9})
	if err != nil {
		return false
	}
	defer conn.Close()

	for start := time.Now(); time.Since(start) < patience; time.Sleep(10 * time.Millisecond) {
		_ = conn.SetDeadline(time.Now().Add(100 * time.Millisecond))
		if _, err = conn.Write([]byte{0}); err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
	}

	return false
}
