// Package browser opens pages in Chromium for tests, and checks their layout.
package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// Browser is one tab of a Chromium, driven through its DevTools pipe.
type Browser struct {
	out     *os.File
	in      *bufio.Reader
	calls   int
	session string

	loaded  bool
	console []string // has what the pages have logged or thrown since the last call of Complaints
}

// message is a command, an answer or an event of the DevTools protocol.
type message struct {
	ID      int             `json:"id,omitempty"`
	Session string          `json:"sessionId,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  json.RawMessage `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   json.RawMessage `json:"error,omitempty"`
}

type object = map[string]any

// Start starts a Chromium that ends with the test.
func Start(t *testing.T) *Browser {
	tier.RealTime(t)

	chromium, err := exec.LookPath("chromium")
	if err != nil && os.Getenv("CI") == "true" {
		t.Fatal("CI=true, so the browser must run: ", err)
	}
	if err != nil {
		t.Skip("no chromium here")
	}

	commands, out := pipe(t)
	in, answers := pipe(t)

	// Chromium's helpers may still write to the profile when it has ended, so t.TempDir could fail to remove it.
	profile, err := os.MkdirTemp("", "chromium")
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	cmd := exec.CommandContext(ctx, chromium, "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run", "--hide-scrollbars",
		"--disable-background-networking", "--disable-component-update", "--remote-debugging-pipe", "--user-data-dir="+profile)
	cmd.ExtraFiles = []*os.File{commands, answers}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	commands.Close()
	answers.Close()

	t.Cleanup(func() {
		out.Close() // This ends Chromium.
		defer time.AfterFunc(10*time.Second, cancel).Stop()

		_ = cmd.Wait()
		cancel()
		os.RemoveAll(profile)
	})

	b := &Browser{out: out, in: bufio.NewReader(in)}

	var tab struct{ TargetID, SessionID string }
	b.call(t, "Target.createTarget", object{"url": "about:blank"}, &tab)
	b.call(t, "Target.attachToTarget", object{"targetId": tab.TargetID, "flatten": true}, &tab)
	b.session = tab.SessionID

	for _, domain := range []string{"Page", "Runtime", "Log"} {
		b.call(t, domain+".enable", nil, nil)
	}

	return b
}

func pipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})

	return r, w
}

// call sends a command, and stores its result unless that is nil.
func (b *Browser) call(t *testing.T, method string, params object, result any) {
	t.Helper()

	b.calls++
	command := message{ID: b.calls, Session: b.session, Method: method}
	if params != nil {
		command.Params, _ = json.Marshal(params)
	}

	text, _ := json.Marshal(command)
	if _, err := b.out.Write(append(text, 0)); err != nil {
		t.Fatal(err)
	}

	m := b.receive(t)
	for m.ID != b.calls {
		m = b.receive(t)
	}
	if m.Error != nil {
		t.Fatalf("%s: %s", method, m.Error)
	}

	if result != nil {
		if err := json.Unmarshal(m.Result, result); err != nil {
			t.Fatal(err)
		}
	}
}

// receive returns the next message, and notes the events that matter.
func (b *Browser) receive(t *testing.T) (m message) {
	t.Helper()

	text, err := b.in.ReadBytes(0)
	if err == nil {
		err = json.Unmarshal(text[:len(text)-1], &m)
	}
	if err != nil {
		t.Fatal("reading from Chromium: ", err)
	}

	switch m.Method {
	case "Page.loadEventFired":
		b.loaded = true
	case "Log.entryAdded", "Runtime.consoleAPICalled", "Runtime.exceptionThrown":
		// Chromium notes it when a test types into a field before the page has focused one.
		if text := string(m.Params); !strings.Contains(text, "Autofocus processing was blocked") {
			b.console = append(b.console, text)
		}
	}

	return m
}

// Open loads a page.
func (b *Browser) Open(t *testing.T, url string) {
	t.Helper()
	b.Load(t, func() { b.call(t, "Page.navigate", object{"url": url}, nil) })
}

// Reload loads the page again, and sends its form again if it is the answer to one.
func (b *Browser) Reload(t *testing.T) {
	t.Helper()
	b.Load(t, func() { b.call(t, "Page.reload", nil, nil) })
}

// AcceptCertificates lets the browser open the test's own servers, whose certificates no CA has signed.
func (b *Browser) AcceptCertificates(t *testing.T) {
	t.Helper()
	b.call(t, "Security.setIgnoreCertificateErrors", object{"ignore": true}, nil)
}

// Load waits for the page that an action loads.
func (b *Browser) Load(t *testing.T, action func()) {
	t.Helper()

	b.loaded = false
	action()
	for !b.loaded {
		b.receive(t)
	}
}

// Eval stores the value of an expression. It waits for a promise.
func (b *Browser) Eval(t *testing.T, expression string, value any) {
	t.Helper()

	answer := struct {
		Result           struct{ Value any }
		ExceptionDetails json.RawMessage
	}{}
	answer.Result.Value = value

	b.call(t, "Runtime.evaluate", object{"expression": expression, "returnByValue": true, "awaitPromise": true}, &answer)
	if answer.ExceptionDetails != nil {
		t.Fatalf("%.100s: %s", expression, answer.ExceptionDetails)
	}
}

// Await waits until an expression is true.
func (b *Browser) Await(t *testing.T, expression string) {
	t.Helper()

	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		var done bool
		if b.Eval(t, "Boolean("+expression+")", &done); done {
			return
		}
	}

	t.Fatal("this never became true: ", expression)
}

// Click clicks the middle of an element with the mouse, and waits for the page that it leads to.
func (b *Browser) Click(t *testing.T, selector string) {
	t.Helper()
	b.Load(t, func() { b.Press(t, selector) })
}

// Press clicks an element that leads to no other page.
func (b *Browser) Press(t *testing.T, selector string) {
	t.Helper()

	var at struct{ X, Y float64 }
	b.Eval(t, fmt.Sprintf(`(e => {
		e.scrollIntoView({block: "center"});
		const r = e.getClientRects()[0];
		return {x: r.x + r.width / 2, y: r.y + r.height / 2};
	})(document.querySelector(%q))`, selector), &at)

	for _, kind := range []string{"mousePressed", "mouseReleased"} {
		b.call(t, "Input.dispatchMouseEvent", object{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": 1}, nil)
	}
}

// Type replaces the text of a field.
func (b *Browser) Type(t *testing.T, selector, text string) {
	t.Helper()

	b.Eval(t, fmt.Sprintf(`(e => (e.focus(), e.select(), true))(document.querySelector(%q))`, selector), new(bool))
	b.call(t, "Input.insertText", object{"text": text}, nil)
}

// Display is the size and the colours of a screen.
type Display struct {
	Width  int
	Scheme string // light or dark
}

// Use shows the page on a display.
func (b *Browser) Use(t *testing.T, d Display) {
	t.Helper()

	b.call(t, "Emulation.setDeviceMetricsOverride", object{"width": d.Width, "height": 900, "deviceScaleFactor": 1, "mobile": false}, nil)
	b.call(t, "Emulation.setEmulatedMedia", object{"features": []object{{"name": "prefers-color-scheme", "value": d.Scheme}}}, nil)
}

// Screenshot writes a picture of the whole page.
func (b *Browser) Screenshot(t *testing.T, file string) {
	t.Helper()

	var picture struct{ Data []byte }
	b.call(t, "Page.captureScreenshot", object{"captureBeyondViewport": true}, &picture)
	if err := os.WriteFile(file, picture.Data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// Complaints returns the console, and empties it.
func (b *Browser) Complaints() []string {
	all := b.console
	b.console = nil

	return all
}
