//go:build linux

package bench

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
)

// fpingPeriod, in ms, gives fping as many requests as an agent has: on each path 20 small, 2 large and 3.3 of other flows a second.
const fpingPeriod = "40"

// reference is a program that only sends packets on the paths of the small cluster. It runs on every node, beside the agents.
type reference struct {
	name string

	// args returns its command. Each link has the node's own address, and then those of its peers.
	args func(links [][]string) []string

	// count returns the requests and replies that it reports at its end.
	count func(b *testing.B, out string) (requests, replies int)

	processes []*lab.Process
	outputs   []*bytes.Buffer
}

// references returns the bare loop, which also answers, and fping, for which the kernel answers.
func references(b *testing.B) []*reference {
	bare, fping := build(b, "./bare"), tool(b, "fping")

	return []*reference{
		{
			name: "bare",
			args: func(links [][]string) []string {
				args := []string{bare}
				for _, addresses := range links {
					args = append(args, strings.Join(addresses, ","))
				}
				return args
			},
			count: func(b *testing.B, out string) (requests, replies int) {
				if _, err := fmt.Sscan(out, &requests, &replies); err != nil {
					b.Fatalf("the bare loop printed %q: %v", out, err)
				}
				return requests, replies
			},
		},
		{
			name: "fping",
			args: func(links [][]string) []string {
				args := []string{fping, "-q", "-l", "-p", fpingPeriod, "-i", "1", "-t", "400", "-b", "152"}
				for _, addresses := range links {
					args = append(args, addresses[1:]...)
				}
				return args
			},
			count: func(b *testing.B, out string) (requests, replies int) {
				requests, replies, _ = fpingSummary(b, out)
				return requests, replies
			},
		},
	}
}

func (r *reference) start(b *testing.B, n *lab.Node, nodes []*lab.Node) {
	links := make([][]string, smallLinks)
	for link := range links {
		links[link] = []string{n.Addr(link).String()}
		for _, peer := range slices.DeleteFunc(slices.Clone(nodes), func(other *lab.Node) bool { return other == n }) {
			links[link] = append(links[link], peer.Addr(link).String())
		}
	}

	out := new(bytes.Buffer)
	r.processes = append(r.processes, startAsService(b, n, out, r.args(links)...))
	r.outputs = append(r.outputs, out)
}

func (r *reference) pids() (pids []int) {
	for _, p := range r.processes {
		pids = append(pids, p.PID())
	}
	return pids
}

// finish ends the program, and fails unless it had its replies. One that does nothing is cheap.
func (r *reference) finish(b *testing.B) {
	for _, p := range r.processes {
		_ = p.Signal(syscall.SIGINT)
	}

	for i, p := range r.processes {
		_ = p.Wait(b.Context()) // The status of fping says whether it lost a packet.
		if requests, replies := r.count(b, r.outputs[i].String()); replies <= requests*9/10 {
			b.Fatalf("%s had %d replies to %d requests", r.name, replies, requests)
		}
	}
}
