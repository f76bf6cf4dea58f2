// Package counters finds the counters of interfaces and of the kernel that rose while packets were lost, and describes what they mean. It only compares:
// package nic/kernel reads the counters.
package counters

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Counter is a counter of an interface or of the kernel, or the amount by which it rose.
type Counter struct {
	Links uint8  `json:"links"`           // links whose packets it may concern, one bit for each
	Owner string `json:"owner,omitempty"` // interface and driver, such as "ens2f1np1 (bnxt_en)"; "": the kernel
	Name  string `json:"name"`            // as given by the driver or the kernel, "*" instead of the number of a queue
	Value uint64 `json:"value"`
}

// AllLinks is the value of Counter.Links for counters of the whole host.
const AllLinks = 0xff

// Most is the maximum number of counters that Rises returns.
const Most = 6

// meaning describes a class of counters.
type meaning struct {
	rank  int      // 0: explains lost packets best
	verb  string   // what its owner did
	noun  string   // what Value counts; "": Name is a state of the owner, and not a counter
	parts []string // a name has this meaning if it contains one of these
}

// meanings lists what the names of counters mean. The first entry that fits a name applies. Counters without a verb do not explain lost
// packets: they count bytes, frames for other hosts or protocols, or packets that arrive nevertheless.
var meanings = []meaning{
	{parts: []string{
		"bytes", "csum", "chksum", "checksum", "xdp", "roce", "rdma", "smbus", "filter", "steer", "veb.", "mf_tag", "mtu", "runt", "_too_",
		"tcp_length", "irq", "arq", "fdir", "admin", "ecc", "parity", "duration", "transition", "resume", "continuous", "constant", "xon", "deferred",
	}},
	{0, "lost its link", "time", []string{"link_down_event", "carrier_down", "local_fault", "remote_fault", "interface_down"}},
	{0, "hung and was reset", "time", []string{"tx_timeout", "tx timeout"}},
	{0, "runs at", "", []string{"half duplex", "Mbit/s"}},
	{1, "received", "damaged frame", []string{"crc", "fcs", "symbol", "align", "jabber", "frame_err"}},
	{2, "was paused by the other end", "time", []string{"rx_pause", "rx_xoff", "rx_flow_control_xoff", "rx_global_pause", "rx pause", "xoff_rx", "rx_pb", "rx_priority"}},
	{2, "paused the other end", "time", []string{"pause", "xoff"}},
	{1, "dropped", "packet", []string{
		"drop", "disc", "missed", "no_buf", "nobuf", "buf_err", "alloc_err", "wqe_err", "no_dma", "fifo", "overflow", "over_err", "underrun",
		"out_of_buf", "exceeded", "rxbds_empty", "OOB", "RcvbufErrors", "SndbufErrors", "MemErrors",
	}},
	{2, "counted", "error", []string{"rx_errors", "tx_errors", "carrier_err", "InErrors", "OutErrors"}},
	{2, "left packets waiting", "time", []string{"time_squeeze"}},
	{2, "has", "", []string{"ports down", "no LACP partner"}},
	{3, waited, "ms for the hypervisor", []string{"steal"}},
	{3, waited, "ms for a processor", []string{"pressure/cpu"}},
	{3, waited, "ms for the disk", []string{"pressure/io"}},
	{3, waited, "ms for memory", []string{"pressure/memory"}},
	{4, "ran", "", []string{meanwhile}},
}

const (
	waited    = "waited"    // verb of Waits
	meanwhile = "meanwhile" // name of the state of Running
)

func meaningOf(name string) meaning {
	for _, m := range meanings {
		if slices.ContainsFunc(m.parts, func(part string) bool { return strings.Contains(name, part) }) {
			return m
		}
	}
	return meaning{}
}

// Name returns the Counter name for a driver statistic. All queues of a card share one name. It returns "" if the statistic does not explain lost
// packets.
func Name(statistic string) string {
	name := strings.TrimSpace(statistic[strings.LastIndex(statistic, ": ")+1:]) // "[3]: rx_discards"
	if name == "rx_dropped" {                                                   // includes frames of protocols that nobody uses here
		return ""
	}
	if meaningOf(name).verb == "" {
		return ""
	}
	var b strings.Builder
	for i, c := range name {
		switch digit := c >= '0' && c <= '9'; {
		case !digit:
			b.WriteRune(c)
		case i == 0 || name[i-1] < '0' || name[i-1] > '9':
			b.WriteByte('*')
		}
	}
	return b.String()
}

// Rises returns the counters that rose between two readings, and the states of the second one. It returns one for each owner, with the most
// likely cause of loss first.
func Rises(before, after []Counter) []Counter {
	type key struct{ owner, name string }
	old := make(map[key]uint64, len(before))
	for _, c := range before {
		old[key{c.Owner, c.Name}] = c.Value
	}
	var out []Counter
	for _, c := range after {
		if m := meaningOf(c.Name); m.verb == "" || m.noun != "" {
			was, known := old[key{c.Owner, c.Name}]
			if !known || c.Value <= was { // new, or reset with its driver
				continue
			}
			c.Value -= was
		}
		out = append(out, c)
	}
	slices.SortStableFunc(out, func(a, b Counter) int {
		return cmp.Or(meaningOf(a.Name).rank-meaningOf(b.Name).rank, cmp.Compare(b.Value, a.Value), len(a.Name)-len(b.Name))
	})
	owners := map[string]bool{}
	out = slices.DeleteFunc(out, func(c Counter) bool {
		again := owners[c.Owner]
		owners[c.Owner] = true
		return again
	})
	return out[:min(len(out), Most)]
}

// Lost reports whether c counts lost packets, or events that lose all packets for a while.
func (c Counter) Lost() bool {
	m := meaningOf(c.Name)
	return m.verb != "" && m.noun != "" && m.rank <= 1
}

// Text describes a result of Rises. node is the host of the counter; "" is this one.
func (c Counter) Text(node string) string {
	owner := cmp.Or(c.Owner, "the kernel")
	if node != "" {
		owner += " on " + node
	}
	m := meaningOf(c.Name)
	switch {
	case m.verb == "":
		return fmt.Sprintf("%s counted %d in the same 10 s: %s", owner, c.Value, c.Name)
	case m.noun == "":
		return fmt.Sprintf("%s %s %s", owner, m.verb, c.Name)
	}
	if c.Value != 1 && m.verb != waited {
		m.noun += "s"
	}
	return fmt.Sprintf("%s %s %d %s in the same 10 s: %s", owner, m.verb, c.Value, m.noun, c.Name)
}
