//go:build linux

package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// These variables change BenchmarkAnswers.
const (
	nodesVariable   = "QUORUMWATCH_BENCH_NODES"   // the sizes of the clusters, such as 16,32
	seedVariable    = "QUORUMWATCH_BENCH_SEED"    // the seed of all inputs
	answersVariable = "QUORUMWATCH_BENCH_ANSWERS" // a folder that gets the answers
)

// BenchmarkAnswers times everything that a user calls: the commands as processes, and the pages over HTTP. They ask a
// real agent that is at work, with a day or a month behind it.
func BenchmarkAnswers(b *testing.B) {
	program := todaysProgram(b)
	seed := uint64(number(b, cmp.Or(os.Getenv(seedVariable), "1")))

	for size := range strings.SplitSeq(cmp.Or(os.Getenv(nodesVariable), "3,64"), ",") {
		for i, name := range []string{"day", "month"} {
			b.Run(fmt.Sprintf("nodes=%s/history=%s", size, name), func(b *testing.B) {
				s := newScene(b, program, number(b, size), []int{1, 30}[i], seed)
				s.eachCall(func(c call, ask asker) {
					b.Run(c.name, func(b *testing.B) { s.time(b, c, ask) })
				})
			})
		}
	}
}

// TestAnswers checks that every call of BenchmarkAnswers gets its answer.
func TestAnswers(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)

	s := newScene(t, todaysProgram(t), 3, 1, tier.Seed(t, 1))
	s.eachCall(func(c call, ask asker) {
		t.Run(c.name, func(t *testing.T) { s.check(t, c, ask(t, c)) })
	})
}

func number(t testing.TB, text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// scene is a running agent and a hub, with the files that the commands read.
type scene struct {
	program   string
	variables map[string]string
}

// newScene returns a scene in which the cluster is safe.
func newScene(t testing.TB, program string, nodes, days int, seed uint64) *scene {
	const cutsPerDay = 10

	dir, err := os.MkdirTemp("", "answers") // The name of the test is too long for that of a socket.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	c := cluster{Nodes: nodes, Links: 2, Port: 5413, Guests: 30, Seed: seed}
	p := newPast(c, time.Duration(days)*day, days*cutsPerDay, 5*time.Minute)
	var addresses []string // of a third link
	for node := 1; node <= nodes; node++ {
		addresses = append(addresses, fmt.Sprintf("%s=198.51.100.%d", c.name(node), node))
		writeFile(t, filepath.Join(dir, "logs", c.name(node)+".log"), p.journal(node))
	}

	_, where := startWithPast(t, dir, p)
	last := p.cuts[len(p.cuts)-1]
	s := &scene{program: program, variables: map[string]string{
		"DIR": dir, "AGENT": where, "LAST": c.name(nodes), "CUT": c.name(last.node), "KEY": p.incident(last).Key,
		"MONTH": time.Now().Format("2006-01"), "ADDRESSES": strings.Join(addresses, ","),
	}}
	writeFile(t, s.expand("$DIR/quorumwatch.yaml"), fmt.Appendf(nil, "corosync: {config: %s}\nstate_dir: %s\nweb: {listen: [%q]}\n",
		s.expand("$DIR/corosync.conf"), stateDir(dir), strings.TrimPrefix(where, "http://")))

	await(t, where+"/safe", 0)

	writeFile(t, s.expand("$DIR/hour.trace"), s.fetch(t, call{line: "/api/v1/trace"}))
	writeFile(t, s.expand("$DIR/check.json"), s.output(t, "check --json"))
	s.startHub(t)
	return s
}

// expand replaces the variables in a text.
func (s *scene) expand(text string) string {
	return os.Expand(text, func(name string) string { return s.variables[name] })
}

// startHub starts a hub, and uploads a report for everybody.
func (s *scene) startHub(t testing.TB) {
	database := s.expand("$DIR/hub.db")
	db, err := store.Open(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	err = db.AddAccount(t.Context(), "alice", store.User, "a long enough password")
	key, keyErr := db.Issue(t.Context(), store.Token{Owner: "alice", Scope: store.Uploads, Name: "key", Audience: store.Public, Expires: time.Now().Add(day)})
	address, addressErr := freeAddress()
	if err := errors.Join(err, keyErr, addressErr, db.Close()); err != nil {
		t.Fatal(err)
	}
	writeFile(t, s.expand("$DIR/hub.key"), []byte(key))

	hub := s.command(t.Context(), "hub --per-hour 100000 --database "+database+" --listen "+address)
	if err := hub.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = hub.Wait() })

	s.variables["HUB"] = "http://" + address
	await(t, s.expand("$HUB/healthz"), 0)
	s.variables["REPORT"] = path.Base(strings.TrimSpace(string(s.output(t, "report --publish $HUB --key file:$DIR/hub.key"))))
}

// freeAddress returns an address on loopback with a free port.
func freeAddress() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return listener.Addr().String(), listener.Close()
}

// asker returns the answer to a call.
type asker func(testing.TB, call) []byte

func (s *scene) eachCall(each func(call, asker)) {
	for _, c := range commands {
		each(c, s.run)
	}
	for _, c := range screens {
		each(c, s.firstFrame)
	}
	for _, c := range pages {
		each(c, s.fetch)
	}
}

func (s *scene) time(b *testing.B, c call, ask asker) {
	var answer []byte
	for b.Loop() {
		answer = ask(b, c)

		b.StopTimer()
		s.check(b, c, answer)
		b.StartTimer()
	}
	b.ReportMetric(float64(len(answer))/1e3, "kB")
}

// wanted returns the expression for a real answer. In it, a dot also matches the end of a line.
func (s *scene) wanted(c call) *regexp.Regexp { return regexp.MustCompile("(?s)" + s.expand(c.want)) }

// check fails unless an answer is a real one.
func (s *scene) check(t testing.TB, c call, answer []byte) {
	if dir := os.Getenv(answersVariable); dir != "" {
		writeFile(t, filepath.Join(dir, t.Name()), answer)
	}

	// A longer answer is checked by its ends, because a regular expression reads only a few megabytes in a second.
	const end = 1 << 20
	if len(answer) > 2*end {
		answer = append(answer[:end:end], answer[len(answer)-end:]...)
	}
	if !s.wanted(c).Match(answer) {
		t.Fatalf("the answer does not match %s:\n%.400s\n...\n%s", s.wanted(c), answer, answer[max(len(answer)-200, 0):])
	}
}

// command returns the program as a user on the agent's node calls it.
func (s *scene) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.program, strings.Fields(s.expand(line))...)
	cmd.Env = []string{s.expand("QUORUMWATCH_CONFIG=$DIR/quorumwatch.yaml"), "LANG=C.UTF-8"}
	return cmd
}

// execute returns the standard output of a command and its exit status. It fails if the command prints only errors.
func (s *scene) execute(t testing.TB, line string) ([]byte, int) {
	var out, complaints bytes.Buffer
	cmd := s.command(t.Context(), line)
	cmd.Stdout, cmd.Stderr = &out, &complaints

	if err := cmd.Run(); err != nil && out.Len() == 0 && (complaints.Len() > 0 || cmd.ProcessState == nil) {
		t.Fatalf("%s: %v: %s", line, err, &complaints)
	}
	return out.Bytes(), cmd.ProcessState.ExitCode()
}

func (s *scene) output(t testing.TB, line string) []byte {
	out, _ := s.execute(t, line)
	return out
}

func (s *scene) run(t testing.TB, c call) []byte {
	out, status := s.execute(t, c.line)
	return fmt.Appendf(out, "\nexit status %d", status)
}

func (s *scene) fetch(t testing.TB, c call) []byte {
	address := s.expand(c.line)
	if strings.HasPrefix(address, "/") {
		address = s.variables["AGENT"] + address
	}

	response, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v: %.1000s", address, response.Status, err, body)
	}
	return body
}

// firstFrame runs a command on a terminal until it shows what is wanted, for ten seconds at most.
func (s *scene) firstFrame(t testing.TB, c call) []byte {
	screen, terminal := openTerminal(t)
	defer screen.Close()

	ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
	cmd := s.command(ctx, c.line)
	cmd.Stdin, cmd.Stdout = terminal, terminal
	if err := errors.Join(cmd.Start(), terminal.Close()); err != nil {
		t.Fatal(err)
	}
	defer func() {
		stop()
		_ = cmd.Wait() // It was killed.
	}()

	var shown []byte
	for want, part := s.wanted(c), make([]byte, 1<<16); !want.Match(shown); {
		n, err := screen.Read(part)
		if err != nil {
			break
		}
		shown = append(shown, part[:n]...)
	}
	return shown
}

// openTerminal returns both ends of a new pseudo-terminal.
func openTerminal(t testing.TB) (screen, terminal *os.File) {
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}

	var n uint32 // The first request reads 0 as "unlock", and the second one writes the number of the terminal.
	for _, request := range []uintptr{syscall.TIOCSPTLCK, syscall.TIOCGPTN} {
		if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, screen.Fd(), request, uintptr(unsafe.Pointer(&n))); errno != 0 {
			t.Fatal(errno)
		}
	}

	if terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|syscall.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	return screen, terminal
}
