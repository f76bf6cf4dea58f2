//go:build byhand

package compat

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
)

var add = flag.String("add", "", "record the last commit as the release with this `name`")

// TestAddRelease is make add-release. It records the surface of the last commit and a set of files that it stores.
func TestAddRelease(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Fatal("needs root, for network namespaces")
	}
	if changes := output(t, git("status", "--porcelain")); len(changes) > 0 {
		t.Fatalf("a release is a commit, and these changes are not committed:\n%s", changes)
	}

	r := release{name: *add, commit: strings.TrimSpace(string(output(t, git("rev-parse", "HEAD"))))}
	if !regexp.MustCompile(`^\w[\w.+-]*$`).MatchString(r.name) {
		t.Fatalf("%q is not a name such as v1.2.3", r.name)
	}
	if err := os.Mkdir(r.file(""), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			os.RemoveAll(r.file(""))
		}
	})

	writeLines(t, r.file("surface.txt"), newSurface(t).sorted())
	writeLines(t, r.file("corrected.txt"), []string{aboutCorrections})
	store(t, r.file("stored"))
	writeLines(t, r.file("stored.txt"), openStored(t, r.file("stored")))

	if t.Failed() {
		return
	}

	for _, name := range []string{"surface.txt", "corrected.txt"} { // Only the last release needs these.
		if err := os.Remove(lastRelease(t).file(name)); err != nil {
			t.Fatal(err)
		}
	}
	writeFile(t, releasesFile, fmt.Sprintf("%s%s %s\n", readFile(t, releasesFile), r.name, r.commit))
}

func writeLines(t *testing.T, name string, lines []string) {
	if err := os.WriteFile(name, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// store lets today's program write each kind of file that it keeps, and copies them to a folder.
func store(t *testing.T, dir string) {
	c := newCluster(t, "testdata/cluster")
	h := c.nodes[0]
	program := build(t, root)

	c.storeIncident(program)
	h.storeSoak(program)
	h.storeHub(program)
	writeFile(t, h.file("written"), time.Now().UTC().Add(time.Second).Format(time.RFC3339)+"\n")
	time.Sleep(time.Second) // What is read from the files begins after that time.

	for _, name := range []string{c.nodes[1].stateDir, c.nodes[2].stateDir, "authkey", "soak.json.gz.lock"} {
		if err := os.RemoveAll(h.file(name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(dir, os.DirFS(h.dir)); err != nil {
		t.Fatal(err)
	}
}

// storeIncident runs agents until a cut has been reported and its incident has ended. They stop in a second cut, which
// is acknowledged, after a rehearsal and a message that has failed.
func (c *cluster) storeIncident(program string) {
	c.start(program, program, program)
	defer c.stop()
	pve1 := c.nodes[0]

	repair := c.cutOffThird()
	pve1.await("the cut has been sent", func() bool { return c.messagesAboutCut() > 0 })
	repair()
	awaitReports(c.nodes[:1], "has ended the incident", func(r *checker.Report) bool { return len(r.Past) > 0 })

	writeFile(c.t, pve1.file("report.json"), pve1.must(program, "report", "--json"))
	writeFile(c.t, pve1.file("redacted.json"), pve1.must(program, "incidents", "3", "--redact"))

	c.cutOffThird()
	pve1.must(program, "silence", "--state-dir", pve1.stateDir, "--fault", "3", "--reason", "ticket-4711")

	rehearsal := migrate.Result{Source: "pve1", Target: "pve2", At: time.Now(), Rate: 30 << 10, Harmed: true, Delayed: []int{0}}
	pve1.must("curl", "-sSf", "--unix-socket", pve1.stateDir+"/control.sock", "-X", "PUT", "-G",
		"--data-urlencode", "result="+string(encode(c.t, rehearsal)), "http://agent/rehearsed")

	c.hooksFail.Store(true)
	test := pve1.command(program, "alerts", "test", "--config", "quorumwatch.yaml")
	test.Env = append(test.Env, "QUORUMWATCH_STATE_DIR="+pve1.stateDir)
	pve1.finish(test)
	awaitReports(c.nodes[:1], "knows of the failed message", func(r *checker.Report) bool { return len(failedReceivers(r)) > 0 })
}

func (h *host) storeSoak(program string) {
	stop := h.serve("", program, "reflect", "--open", "--listen", "127.0.0.1")
	defer stop()

	writeFile(h.t, h.file("check.json"), h.run(program, soakCommand...).stdout)
}

// storeHub makes a hub with an account, two keys and a report.
func (h *host) storeHub(program string) {
	addUser := h.command(program, "hub", "user", "add", "alice", "--admin")
	addUser.Stdin = strings.NewReader(hubPassword + "\n")
	if r := h.finish(addUser); r.status != 0 {
		h.t.Fatal(r.stderr)
	}

	stop := h.serve(hubURL, program, "hub")
	defer stop()

	session, _, _ := strings.Cut(h.signIn().header.Get("Set-Cookie"), ";")
	for _, scope := range []string{"read", "upload"} {
		made := h.postForm("/tokens", "name=test&audience=private&days=3650&scope="+scope, "Cookie", session)
		issued, _, _ := strings.Cut(made.header.Get("Set-Cookie"), ";")
		page := h.get(hubURL+"/account", "Cookie", session+"; "+issued)

		key := regexp.MustCompile(`only once: <code>(\w+)`).FindStringSubmatch(page.body)
		if key == nil {
			h.t.Fatalf("no key in %+v", page)
		}
		writeFile(h.t, h.file("hub-"+scope+".key"), key[1]+"\n")
	}

	report := string(readFile(h.t, h.file("report.json")))
	upload := h.request(http.MethodPost, hubURL+"/api/v1/reports", report, h.bearer("hub-upload.key")...)
	if upload.status != http.StatusCreated {
		h.t.Fatalf("upload: %+v", upload)
	}
}
