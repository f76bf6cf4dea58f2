//go:build linux

package bench

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startUp is how long a tool runs before the measurement.
const startUp = 3 * time.Second

// tool finds a program by one of its names, or skips the benchmark.
func tool(b *testing.B, names ...string) string {
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	b.Skipf("%s is not installed: nothing to compare with", names[0])
	return ""
}

// toolTargets returns as many loopback addresses as the agent has paths.
func toolTargets() []string {
	var out []string
	for link := range meshLinks {
		for node := 2; node <= meshNodes; node++ {
			out = append(out, meshAddr(link, node))
		}
	}
	return out
}

// spawn starts a tool that ends with the benchmark.
func spawn(b *testing.B, out io.Writer, name string, args ...string) *exec.Cmd {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), name, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = time.Second
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = cmd.Process.Kill() }) // if the benchmark fails
	return cmd
}

func finish(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(syscall.SIGINT)
	_ = cmd.Wait()
}

// benchFping measures fping, which uses ICMP: the kernel answers.
func benchFping(b *testing.B) {
	fping := tool(b, "fping")
	for b.Loop() {
		var out bytes.Buffer
		d := measured(b)
		period := strconv.Itoa(int(meshInterval.Milliseconds()))
		spread := fmt.Sprintf("%.1f", 1e3*meshInterval.Seconds()/meshPaths)
		cmd := spawn(b, &out, fping, append([]string{"-q", "-l", "-p", period, "-i", spread, "-t", "400"}, toolTargets()...)...)
		time.Sleep(startUp)
		u := observe(d, cmd.Process.Pid)
		finish(cmd)
		sent, _, mean := fpingSummary(b, out.String())
		rate := float64(sent) / (startUp + u.elapsed).Seconds()
		u.report(b, uint64(rate*u.elapsed.Seconds()))
		b.ReportMetric(rate, "sent/s")
		b.ReportMetric(mean, "rtt-mean-us")
	}
}

// fpingSummary sums lines as "127.61.0.2 : xmt/rcv/%loss = 60/60/0%, min/avg/max = 0.018/0.046/0.112".
func fpingSummary(b *testing.B, out string) (sent, received int, meanUS float64) {
	var means []float64
	for line := range strings.Lines(out) {
		_, figures, ok := strings.Cut(line, "%loss = ")
		if !ok {
			continue
		}
		var requests, replies int
		if _, err := fmt.Sscanf(figures, "%d/%d/", &requests, &replies); err != nil {
			b.Fatalf("fping: %q", line)
		}
		sent, received = sent+requests, received+replies
		if _, times, ok := strings.Cut(figures, "max = "); ok {
			if ms, err := strconv.ParseFloat(strings.Split(times, "/")[1], 64); err == nil {
				means = append(means, 1e3*ms)
			}
		}
	}
	if len(means) == 0 {
		b.Fatalf("unexpected output of fping: %.500s", out)
	}
	return sent, received, median(means)
}

// benchIrtt runs one client for each target, as irtt requires, and one server.
func benchIrtt(b *testing.B) {
	irtt := tool(b, "irtt")
	const address = "127.61.0.1:2112"
	for b.Loop() {
		d := measured(b)
		server := spawn(b, io.Discard, irtt, "server", "-i", "0", "-b", address)
		time.Sleep(startUp / 6)
		var clients []*exec.Cmd
		var pids []int
		for range meshPaths {
			c := spawn(b, io.Discard, irtt, "client", "-i", meshInterval.String(), "-d", (d + 30*time.Second).String(), "-q", address)
			clients, pids = append(clients, c), append(pids, c.Process.Pid)
		}
		time.Sleep(startUp)
		both := make(chan usage, 1)
		go func() { both <- observe(d, server.Process.Pid) }()
		u := observe(d, pids...)
		s := <-both
		b.ReportMetric(100*(s.user+s.system).Seconds()/s.elapsed.Seconds(), "server-cpu-%")
		b.ReportMetric(float64(s.rss)/1024, "server-rss-MiB")
		u.user, u.system, u.rss, u.peak = u.user+s.user, u.system+s.system, u.rss+s.rss, u.peak+s.peak
		u.report(b, 2*uint64(float64(meshRate)*u.elapsed.Seconds()))
		for _, c := range append(clients, server) {
			_ = c.Process.Signal(syscall.SIGINT)
		}
		for _, c := range append(clients, server) {
			_ = c.Wait()
		}
	}
}

// benchSmokepingProber measures smokeping_prober, which uses ICMP and provides histograms.
//
// By default it opens a raw socket for each target, and the kernel gives each of them a copy of every ICMP packet. So its
// cost per probe grows with the number of targets. With --no-privileged it uses ping sockets, which get only their own replies.
func benchSmokepingProber(b *testing.B) {
	prober := tool(b, "smokeping_prober", "prometheus-smokeping-prober") // the second is Debian's name
	requirePingSockets(b)

	const address = "127.0.0.1:19374"
	for b.Loop() {
		args := []string{
			"--no-privileged", "--config.file=", "--log.level=warn", "--web.listen-address=" + address,
			"-i", meshInterval.String(),
		}
		cmd := spawn(b, io.Discard, prober, append(args, toolTargets()...)...)
		time.Sleep(startUp)
		before := requests(b, address)
		u := observe(measured(b), cmd.Process.Pid)
		sent := requests(b, address) - before
		_ = cmd.Process.Kill() // it does not handle SIGINT, which jobs in the background ignore
		_ = cmd.Wait()
		u.report(b, uint64(sent))
		b.ReportMetric(sent/u.elapsed.Seconds(), "sent/s")
	}
}

// requirePingSockets skips a benchmark if this user may not open ping sockets.
func requirePingSockets(b *testing.B) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, syscall.IPPROTO_ICMP)
	if err != nil {
		b.Skipf("no ping sockets (%v): add your group to net.ipv4.ping_group_range, or use 'make compare'", err)
	}
	_ = syscall.Close(fd)
}

// requests returns how many probes smokeping_prober has sent.
func requests(b *testing.B, address string) (sum float64) {
	r, err := http.Get("http://" + address + "/metrics")
	for try := 0; err != nil && try < 100; try++ { // on a busy machine it starts late
		time.Sleep(startUp / 10)
		r, err = http.Get("http://" + address + "/metrics")
	}
	if err != nil {
		b.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		b.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "smokeping_requests_total{") {
			n, _ := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, '}')+1:]), 64)
			sum += n
		}
	}
	return sum
}
