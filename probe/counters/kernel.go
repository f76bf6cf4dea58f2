package counters

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Kernel returns the counters of packets that the kernel itself drops. The arguments are the contents of softnet_stat, snmp, snmp6 and stat/nf_conntrack in
// /proc/net; each may be empty.
func Kernel(softnet, snmp, snmp6, conntrack string) []Counter {
	out := []Counter{
		{Name: "softnet dropped", Value: column(softnet, 1)},
		{Name: "softnet time_squeeze", Value: column(softnet, 2)},
	}
	if head, rows, ok := strings.Cut(conntrack, "\n"); ok {
		if i := slices.Index(strings.Fields(head), "drop"); i >= 0 {
			out = append(out, Counter{Name: "nf_conntrack drop", Value: column(rows, i)})
		}
	}
	var names []string
	for line := range strings.Lines(snmp + "\n" + snmp6) {
		f := strings.Fields(line)
		switch {
		case len(f) == 2 && strings.HasPrefix(f[0], "Udp6"): // a name and its value
			out = appendUDP(out, f[0], f[1])
		case len(f) == 0 || f[0] != "Udp:":
		case names == nil:
			names = f
		default:
			for i := 1; i < min(len(f), len(names)); i++ {
				out = appendUDP(out, "Udp"+names[i], f[i])
			}
		}
	}
	for i := range out {
		out[i].Links = AllLinks
	}
	return out
}

// appendUDP appends a counter if it counts packets for which there was no room. Other errors, such as closed ports, concern single packets.
func appendUDP(to []Counter, name, value string) []Counter {
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil || !strings.HasSuffix(name, "bufErrors") && !strings.HasSuffix(name, "MemErrors") {
		return to
	}
	return append(to, Counter{Name: name, Value: n})
}

// column returns the sum of a column of hexadecimal numbers. There is one row for each processor.
func column(rows string, i int) (sum uint64) {
	for row := range strings.Lines(rows) {
		if f := strings.Fields(row); i < len(f) {
			n, _ := strconv.ParseUint(f[i], 16, 64) // 0 if it is not a number
			sum += n
		}
	}
	return sum
}

// Waits returns how long programs of this host have waited, in milliseconds. The arguments are the contents of /proc/stat and of cpu, io and memory in
// /proc/pressure; each may be empty.
func Waits(stat, cpu, io, memory string) []Counter {
	var out []Counter
	add := func(name, number string, perSecond uint64) {
		if n, err := strconv.ParseUint(number, 10, 64); err == nil {
			out = append(out, Counter{Links: AllLinks, Owner: "programs", Name: name, Value: n * 1000 / perSecond})
		}
	}
	const steal = 8 // column of the first line, which is the sum of all processors, in hundredths of a second
	if f := strings.Fields(strings.SplitN(stat, "\n", 2)[0]); len(f) > steal {
		add("steal", f[steal], 100)
	}
	for _, p := range []struct{ name, text string }{{"pressure/cpu", cpu}, {"pressure/io", io}, {"pressure/memory", memory}} {
		some, _, _ := strings.Cut(p.text, "\n") // "some avg10=0.00 avg60=0.00 avg300=0.00 total=5821", in microseconds
		_, total, _ := strings.Cut(some, "total=")
		add(p.name, total, 1e6)
	}
	return out
}

// Waited returns the value of a counter from Waits as a duration, and 0 for other counters.
func (c Counter) Waited() time.Duration {
	if m := meaningOf(c.Name); m.verb != waited {
		return 0
	}
	return time.Duration(c.Value) * time.Millisecond
}

// Running returns a pseudo-counter for a task that runs on the host, such as "the backup of guest 104".
func Running(task string) Counter { return Counter{Links: AllLinks, Owner: task, Name: meanwhile} }

// Task reports whether c is a result of Running.
func (c Counter) Task() bool { return c.Name == meanwhile }
