package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netns"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// building has a *sync.Mutex for each program, which guards its file.
var building sync.Map

// build compiles quorumwatch from the sources in a folder, once, and returns the program.
func build(t *testing.T, sources string) string {
	t.Helper()
	return buildCommand(t, sources, "quorumwatch")
}

// buildCommand is build for any folder in cmd, with further flags of the go command.
func buildCommand(t *testing.T, sources, command string, flags ...string) string {
	t.Helper()

	name := "today"
	if sources != root {
		name = filepath.Base(sources)
	}
	program := filepath.Join(scratch, "bin", name, command)

	guard, _ := building.LoadOrStore(program, new(sync.Mutex))
	guard.(*sync.Mutex).Lock()
	defer guard.(*sync.Mutex).Unlock()

	if _, err := os.Stat(program); err != nil {
		// Without debugging information the linker is faster.
		args := []string{"build", "-C", sources, "-buildvcs=false", "-ldflags=-s -w", "-o", program}
		output(t, exec.Command("go", slices.Concat(args, flags, []string{"./cmd/" + command})...))
	}
	return program
}

// host is a network namespace with a working directory. Programs run there with their default ports, and nothing that
// they send leaves it.
type host struct {
	t         *testing.T
	dir       string
	namespace netns.NsHandle
	client    *http.Client
}

// newHost returns a host that has only loopback.
func newHost(t *testing.T, dir string) *host {
	t.Helper()
	tier.RealTime(t)

	if os.Geteuid() != 0 {
		t.Skip("needs root, for a network namespace")
	}

	h := &host{t: t, dir: dir}
	err := onOwnThread(func() (err error) {
		h.namespace, err = netns.New()
		return err
	})
	if err != nil {
		unavailable(t, "cannot make a network namespace: "+err.Error())
	}
	t.Cleanup(func() { h.namespace.Close() })

	h.client = &http.Client{
		Timeout:       patience,
		Transport:     &http.Transport{DialContext: h.dial, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	h.must("ip", "link", "set", "lo", "up")
	return h
}

// onOwnThread calls f on a thread that ends afterwards, so that f may change its namespace.
func onOwnThread(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		done <- f()
	}()
	return <-done
}

// inside calls f in the namespace. Its sockets and processes stay there.
func (h *host) inside(f func() error) error {
	return onOwnThread(func() error {
		if err := netns.Set(h.namespace); err != nil {
			return err
		}
		return f()
	})
}

// listen answers requests at an address in the namespace, until the test ends.
func (h *host) listen(address string, handler http.HandlerFunc) {
	h.t.Helper()

	var listener net.Listener
	err := h.inside(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}

	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	h.t.Cleanup(func() { server.Close() })
}

func (h *host) dial(_ context.Context, network, address string) (conn net.Conn, err error) {
	err = h.inside(func() (err error) {
		conn, err = net.Dial(network, address)
		return err
	})
	return conn, err
}

// file returns the full name of a file in the working directory.
func (h *host) file(name string) string { return filepath.Join(h.dir, name) }

func (h *host) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir = h.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + h.dir, "TZ=UTC"}
	return cmd
}

// result is what a program has printed, and its exit status.
type result struct {
	stdout, stderr string
	status         int
}

// finish runs a command to its end.
func (h *host) finish(cmd *exec.Cmd) result {
	h.t.Helper()

	var stdout, stderr strings.Builder
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr

	err := h.inside(cmd.Run)
	if _, ended := errors.AsType[*exec.ExitError](err); err != nil && !ended {
		h.t.Fatal(err)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

func (h *host) run(program string, args ...string) result {
	h.t.Helper()
	return h.finish(h.command(program, args...))
}

// must runs a program that must succeed, and returns its standard output.
func (h *host) must(program string, args ...string) string {
	h.t.Helper()

	r := h.run(program, args...)
	if r.status != 0 {
		h.t.Fatalf("%s %q: exit status %d\n%s%s", program, args, r.status, r.stdout, r.stderr)
	}
	return r.stdout
}

// serve starts a program, and waits until it is healthy at a URL, if there is one. When it is stopped, it must end
// with status 0.
func (h *host) serve(url, program string, args ...string) (stop func()) {
	h.t.Helper()

	// Compilers would stall an agent for seconds.
	var log bytes.Buffer
	cmd := h.command("nice", append([]string{"-n", "-19", program}, args...)...)
	cmd.Stderr = &log
	if err := h.inside(cmd.Start); err != nil {
		h.t.Fatal(err)
	}

	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()

	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		kill := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
		defer kill.Stop()

		if err := <-ended; err != nil {
			h.t.Errorf("%v: %v", cmd, err)
		}
		if h.t.Failed() {
			h.t.Logf("log of %v:\n%s", cmd, &log)
		}
	})
	h.t.Cleanup(stop)

	if url != "" {
		h.await(url+" is healthy", func() bool {
			if len(ended) > 0 {
				h.t.Fatalf("%v has ended", cmd)
			}
			return h.get(url+"/healthz").status == http.StatusOK
		})
	}
	return stop
}

// patience is how long a test waits for what takes seconds on an idle machine, or for the calm period of an incident.
const patience = 3 * time.Minute

func (h *host) await(what string, holds func() bool) {
	h.t.Helper()

	for deadline := time.Now().Add(patience); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			h.t.Fatalf("after %v it is still not true that %s", patience, what)
		}
	}
}

// response is an answer of a server. Its status is 0 if there was none.
type response struct {
	status int
	header http.Header
	body   string
}

// request sends a request with headers, given as names and values.
func (h *host) request(method, url, body string, headers ...string) response {
	h.t.Helper()

	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}

	answer, err := h.client.Do(request)
	if err != nil {
		return response{body: err.Error()}
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return response{body: err.Error()}
	}
	return response{answer.StatusCode, answer.Header, string(text)}
}

func (h *host) get(url string, headers ...string) response {
	h.t.Helper()
	return h.request(http.MethodGet, url, "", headers...)
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()

	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return value
}
