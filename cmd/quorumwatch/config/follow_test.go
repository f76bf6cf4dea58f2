package config

import (
	"context"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// condition is how pmxcfs fares.
type condition int

const (
	working condition = iota
	noQuorum
	hanging
	killed
	unmounted
	emptied // It has started with a new database, and has no quorum yet.
	conditions
)

// pmxcfs is a file system with a simulated /etc/pve.
type pmxcfs struct {
	mu        sync.Mutex
	files     map[string]string
	condition condition
	waiting   int // calls that hang
}

func (p *pmxcfs) change(edit func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	edit()
}

func (p *pmxcfs) Open(name string) (fs.File, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for p.condition == hanging {
		p.waiting++
		p.mu.Unlock()
		time.Sleep(time.Second)
		p.mu.Lock()
		p.waiting--
	}

	root := fstest.MapFS{relative(PrivateDir): {Mode: fs.ModeDir | 0o500}}
	switch p.condition {
	case killed:
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ENOTCONN}
	case unmounted:
		return fstest.MapFS{}.Open(name)
	case emptied:
		return root.Open(name)
	case working:
		root[relative(PrivateDir)].Mode |= 0o200
	}

	for file, text := range p.files {
		root[relative(file)] = &fstest.MapFile{Data: []byte(text)}
	}
	return root.Open(name)
}

// agent is what uses a Follower.
type agent struct {
	stop func()

	mu     sync.Mutex
	states []SharedState
}

func startAgent(t *testing.T, root fs.FS, stateDir string) *agent {
	a := &agent{states: []SharedState{SharedFromCopy(stateDir)}}
	first := a.states[0]
	f := NewSharedFollower(root, stateDir)

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	a.stop = func() { cancel(); running.Wait() }

	running.Go(func() { f.Run(ctx, first) })
	running.Go(func() {
		for {
			select {
			case s := <-f.Changes():
				a.mu.Lock()
				a.states = append(a.states, s)
				a.mu.Unlock()
			case <-ctx.Done():
				return
			}
		}
	})
	return a
}

// after returns all states until a time from now.
func (a *agent) after(d time.Duration) []SharedState {
	time.Sleep(d)
	synctest.Wait()

	a.mu.Lock()
	defer a.mu.Unlock()
	return a.states
}

const (
	sharedSecretFile = PrivateDir + "/url"
	goodText         = "alerts: {heartbeat: 'file:" + sharedSecretFile + "'}\n"
)

// TestLastGoodSettings plays edits, failures of pmxcfs and restarts of the agent. The agent must always have the last
// good files that it could read, and say so if they are not the present ones.
func TestLastGoodSettings(t *testing.T) {
	for seed := range uint64(tier.Pick(t, 3, 10, 300)) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			stateDir := t.TempDir()
			pve := &pmxcfs{files: map[string]string{}}

			a := startAgent(t, pve, stateDir)
			defer func() {
				pve.change(func() { pve.condition = killed })
				a.stop()
				time.Sleep(time.Second)
			}()

			var want Shared
			for step := range 40 {
				pve.change(func() { randomStep(random, pve) })
				if random.IntN(5) == 0 {
					a.stop()
					a = startAgent(t, pve, stateDir)
				}

				text, exists := pve.files[SharedPath]
				secret, hasSecret := pve.files[sharedSecretFile]
				readable := pve.condition == working || pve.condition == noQuorum
				good := strings.HasPrefix(text, goodText) && hasSecret

				switch {
				case readable && good:
					want = Shared{SharedPath: []byte(text), sharedSecretFile: []byte(secret)}
				case pve.condition == working && !exists:
					want = nil
				}
				wantFault := readable && exists && !good || len(want) > 0 && !(readable && good)

				states := a.after(15 * time.Second)
				got := states[len(states)-1]
				if !got.Files.Equal(want) || !SharedFromCopy(stateDir).Files.Equal(want) || (got.Fault() != "") != wantFault {
					t.Fatalf("seed %d, step %d, condition %d, files %q:\n got %q, %q\nwant %q", seed, step, pve.condition, pve.files, got.Files, got.Fault(), want)
				}
				if strings.Contains(got.Fault(), "hush") {
					t.Fatalf("the fault quotes the file: %s", got.Fault())
				}
			}
		})
	}
}

// randomStep changes the condition of pmxcfs, or edits a file while it works.
func randomStep(random *rand.Rand, pve *pmxcfs) {
	if pve.condition != working || random.IntN(3) == 0 {
		pve.condition = condition(random.IntN(2) * random.IntN(int(conditions)))
		return
	}

	switch version := strings.Repeat("#", random.IntN(9)); random.IntN(8) {
	case 0:
		delete(pve.files, SharedPath)
	case 1:
		delete(pve.files, sharedSecretFile)
	case 2:
		pve.files[SharedPath] = []string{"", "\n", "alerts:", "hush", "state_dir: /hush"}[random.IntN(5)]
	case 3, 4:
		pve.files[sharedSecretFile] = "https://example.org/hush" + version
	default:
		pve.files[SharedPath] = goodText + version
	}
}

// TestEditorsAndHangs checks that an editor which moves the file aside changes nothing, and that a long hang takes one thread.
func TestEditorsAndHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const text = "usually_off: [n3]"
		stateDir := t.TempDir()
		pve := &pmxcfs{files: map[string]string{SharedPath: text}}

		a := startAgent(t, pve, stateDir)
		defer a.stop()
		a.after(2 * time.Second)

		for range 20 {
			pve.change(func() { delete(pve.files, SharedPath) })
			time.Sleep(700 * time.Millisecond)
			pve.change(func() { pve.files[SharedPath] = text })
			time.Sleep(2200 * time.Millisecond)
		}
		if states := a.after(time.Minute); len(states) != 2 || !states[1].Files.Exists() {
			t.Errorf("states: %v", states)
		}

		pve.change(func() { pve.condition = hanging })
		a.after(10 * time.Minute)
		pve.change(func() {
			if pve.waiting != 1 {
				t.Errorf("%d calls hang", pve.waiting)
			}
			pve.condition = working
		})
		a.after(time.Minute)
	})
}

// TestHalfSavedFile cuts the file off at each byte. The receivers must stay, unless the file says that there are none.
func TestHalfSavedFile(t *testing.T) {
	const (
		begin = "usually_off: [n3]\nalerts:\n  heartbeat: http://a/\n  receivers:"
		whole = begin + "\n    - {type: webhook, url: 'http://a/'}\n"
	)
	last := SharedState{Files: Shared{SharedPath: []byte(whole)}}
	read := func(text string) SharedState {
		return ReadShared(&pmxcfs{files: map[string]string{SharedPath: text}}, last, nil)
	}

	for size := range len(whole) - 1 {
		if got := read(whole[:size]); !got.Files.Equal(last.Files) || !got.NeedsRepair() || got.Fault() == "" {
			t.Errorf("%q: in force %q, fault %q", whole[:size], got.Files, got.Fault())
		}
	}
	if got := read(begin + " []"); got.Err != nil || got.Files.Equal(last.Files) {
		t.Errorf("an empty list is refused: %v", got.Err)
	}
}

// TestLostCopy starts an agent with a copy that it cannot use. That is a fault until /etc/pve is back, with or without a file.
func TestLostCopy(t *testing.T) {
	for _, text := range []string{`{"format":1,"fil`, `{"format":2}`} {
		for _, files := range []map[string]string{{SharedPath: "usually_off: [n3]"}, {}} {
			synctest.Test(t, func(t *testing.T) {
				stateDir := t.TempDir()
				if err := os.WriteFile(filepath.Join(stateDir, copyFile), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}

				pve := &pmxcfs{files: files, condition: unmounted}
				a := startAgent(t, pve, stateDir)
				defer a.stop()

				for _, c := range []condition{unmounted, killed, emptied, working} {
					pve.change(func() { pve.condition = c })

					states := a.after(15 * time.Second)
					if got := states[len(states)-1]; got.NeedsRepair() != (c != working) || (got.Fault() != "") != (c != working) {
						t.Errorf("copy %s, condition %d: fault %q", text, c, got.Fault())
					}
				}

				if got := SharedFromCopy(stateDir); got.Lost != nil || len(got.Files) != len(files) {
					t.Errorf("copy %s was not replaced: %+v", text, got)
				}
			})
		}
	}
}

// TestCopyIsPrivate checks that only its owner reads the copy, and that a copy which others can change is not used.
func TestCopyIsPrivate(t *testing.T) {
	stateDir := t.TempDir()
	file := filepath.Join(stateDir, copyFile)

	changes := map[string]func() error{
		"writable": func() error { return os.Chmod(file, 0o660) },
		"damaged":  func() error { return os.Truncate(file, 20) },
	}
	if os.Geteuid() == 0 {
		changes["foreign"] = func() error { return os.Chown(file, 33, 33) }
	}

	for name, change := range changes {
		if err := saveSharedCopy(stateDir, Shared{SharedPath: []byte("sites: []")}); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 || !SharedFromCopy(stateDir).Files.Exists() {
			t.Fatalf("the new copy: %v, %v", info, err)
		}

		if err := change(); err != nil {
			t.Fatal(err)
		}
		if got := SharedFromCopy(stateDir); got.Files.Exists() || got.Fault() == "" {
			t.Errorf("a %s copy is used, or lost without a word", name)
		}
	}
}

// TestStoredCopy reads a copy as the first version wrote it.
func TestStoredCopy(t *testing.T) {
	stateDir := t.TempDir()
	text := `{"format":1,"files":{"/etc/pve/priv/quorumwatch.yaml":"c2l0ZXM6IFtd"}}`
	if err := os.WriteFile(filepath.Join(stateDir, "shared-config.json"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	if got := SharedFromCopy(stateDir).Files; string(got[SharedPath]) != "sites: []" {
		t.Errorf("files: %q", got)
	}
}
