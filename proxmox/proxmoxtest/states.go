package proxmoxtest

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"
)

//go:embed testdata/pve-9.2
var captures embed.FS

// State is a set of answers of the API.
type State struct {
	Name    string
	At      time.Time // when it was recorded, which is also the server's time
	Node    string    // the node that answers
	answers map[string]func() Answer
}

// Answer is one answer.
type Answer struct {
	Status int
	Reason string // in the status line; "": the standard text
	Body   string
}

// States returns the names that Load accepts.
func States() []string {
	return []string{
		"healthy", "isolated_t30", "disarmed", "corosync_down", "standalone",
		"majority_t30", "fenced", "expected_one", "qdevice_lost", "maintenance", "never_ha", "pmxcfs_down",
	}
}

// Load returns a state by name. It panics for an unknown name.
func Load(name string) State {
	if derive, ok := invented()[name]; ok {
		s := derive()
		s.Name = name
		return s
	}
	// The recorded machines had booted at 1795176260 by their uptimes.
	at := map[string]int64{
		"healthy": 1795178869, "isolated_t30": 1795178936, "disarmed": 1795179657, "corosync_down": 1795179720, "standalone": 1795180060,
	}
	node := cmp.Or(map[string]string{"corosync_down": "pve3", "standalone": "pve4"}[name], "pve1")
	s := State{Name: name, At: time.Unix(at[name], 0), Node: node, answers: map[string]func() Answer{}}
	dir := path.Join("testdata/pve-9.2", name)
	files, err := captures.ReadDir(dir)
	if err != nil {
		panic("proxmoxtest: no state " + strconv.Quote(name))
	}
	for _, f := range files {
		text, err := captures.ReadFile(path.Join(dir, f.Name()))
		if err != nil {
			panic(err)
		}
		s.Set(apiPath(f.Name()), recorded(string(text)))
	}
	return s
}

// apiPath returns the path that a file was recorded from.
func apiPath(file string) string {
	path := strings.ReplaceAll(strings.TrimSuffix(file, ".json"), "_", "/")
	return "/" + strings.Replace(path, "manager/status", "manager_status", 1)
}

// recorded reads a recorded file: the body, then "[status] seconds".
func recorded(text string) Answer {
	body, trailer, ok := strings.Cut(text, "\n[")
	if !ok {
		panic("proxmoxtest: no status in " + text)
	}
	a := Answer{Body: strings.TrimSpace(body)}
	if _, err := fmt.Sscanf(trailer, "%d]", &a.Status); err != nil {
		panic(err)
	}
	var envelope struct{ Message string }
	if json.Unmarshal([]byte(a.Body), &envelope) == nil {
		a.Reason = strings.TrimSpace(envelope.Message)
	}
	return a
}

// Set sets the answer of a path.
func (s *State) Set(path string, a Answer) { s.answers[path] = func() Answer { return a } }

// Data sets the data of a path's answer.
func (s *State) Data(path, data string) {
	s.Set(path, Answer{Status: 200, Body: `{"data":` + data + `}`})
}

// Edit replaces text in the answer of a path. It panics if the text is missing.
func (s *State) Edit(path, old, new string) {
	a := s.Answer(path)
	if !strings.Contains(a.Body, old) {
		panic("proxmoxtest: " + path + " has no " + old)
	}
	a.Body = strings.ReplaceAll(a.Body, old, new)
	s.Set(path, a)
}

// Answer returns the answer of a path below /api2/json.
func (s *State) Answer(path string) Answer {
	if a, ok := s.answers[path]; ok {
		return a()
	}
	if a, ok := s.answers["*"]; ok {
		return a()
	}
	return Answer{Status: 501, Reason: "Method 'GET " + path + "' not implemented"}
}
