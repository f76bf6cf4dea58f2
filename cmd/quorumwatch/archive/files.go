package archive

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

const (
	entryFolder = "incidents"
	entryFormat = 1

	// So many incidents are kept. Age alone deletes nothing, because the clock may be wrong.
	maxEntries  = 1000
	maxInMemory = 100 // This limit applies without a state_dir.

	// An open incident is written this often: first while it is young, then for as long as it lasts.
	saveYoungEvery = 30 * time.Second
	saveOldEvery   = 5 * time.Minute
	young          = 10 * time.Minute
)

// loadEntries reads the incidents of earlier runs without their pairs, oldest first.
func (c Config) loadEntries() (entries []entry) {
	folder := c.State.File(entryFolder)
	if folder == "" {
		return nil
	}
	statedir.Sweep(folder)

	files, err := os.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.Log.Warn().Err(err).Msg("the earlier incidents cannot be read")
	}

	for _, f := range files {
		if filepath.Ext(f.Name()) != ".json" {
			continue
		}

		e := entry{file: filepath.Join(entryFolder, f.Name()), onDisk: true, recalled: true}
		err := c.State.ReadFile(c.State.File(e.file), func(text []byte) error {
			if err := statedir.Decode(text, entryFormat, &e.head); err != nil {
				return err
			}
			if e.Incident.Key == "" {
				return errors.New("the file has no incident")
			}
			return nil
		})
		if err != nil {
			c.Log.Warn().Err(err).Msg("an earlier incident is lost")
			continue
		}
		entries = append(entries, e)
	}

	slices.SortStableFunc(entries, func(a, b entry) int { return a.Incident.Opened.Compare(b.Incident.Opened) })
	return entries
}

// pairsOf returns the pairs of an entry, from its file if they are not in memory.
func (c Config) pairsOf(e *entry) ([]evidence.Pair, error) {
	if !e.onDisk {
		return e.Pairs, nil
	}

	var stored entry
	err := c.State.ReadFile(c.State.File(e.file), func(text []byte) error {
		err := statedir.Decode(text, entryFormat, &stored)
		for i := 0; err == nil && i < len(stored.Pairs); i++ {
			err = stored.Pairs[i].Check()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	instants.ChangeAll(stored.Pairs, func(t time.Time) time.Time { return t.Add(e.shift) })
	return stored.Pairs, nil
}

// downtimesOf returns the pairs of an entry with only their ends and downtimes. It skips the bins in a file, which take most of
// the time to decode.
func (c Config) downtimesOf(e *entry) ([]evidence.Pair, error) {
	if !e.onDisk {
		return e.Pairs, nil
	}

	type way struct {
		Downtimes []evidence.Downtime `json:"outages"`
		Run       evidence.Downtime   `json:"run"`
	}
	var stored struct {
		Pairs []struct {
			From evidence.End `json:"from"`
			To   evidence.End `json:"to"`
			Out  way          `json:"out"`
			Back way          `json:"back"`

			Periods []period.Period `json:"periods"`
		} `json:"pairs"`
	}

	// This run has checked the file's format, or has written it.
	err := c.State.ReadFile(c.State.File(e.file), func(text []byte) error { return json.Unmarshal(text, &stored) })
	if err != nil {
		return nil, err
	}

	var pairs []evidence.Pair
	for _, p := range stored.Pairs {
		pairs = append(pairs, evidence.Pair{
			From: p.From, To: p.To, Periods: p.Periods,
			Out:  evidence.Way{Downtimes: p.Out.Downtimes, Run: p.Out.Run},
			Back: evidence.Way{Downtimes: p.Back.Downtimes, Run: p.Back.Run},
		})
	}
	return pairs, nil
}

// saveEntries writes the entries that are due, or at the end all that have changed. It stops at the first error.
func (r *run) saveEntries(now time.Time, end bool) error {
	if r.State.File(entryFolder) == "" {
		return nil
	}

	for n := range r.entries {
		e := &r.entries[n]
		every := saveOldEvery
		if now.Sub(e.Incident.Opened) < young {
			every = saveYoungEvery
		}

		// An entry whose pairs are not in memory would lose them.
		due := end || e.Final || now.Sub(e.saved) >= every
		if !e.unsaved || !due || e.onDisk {
			continue
		}

		if e.file == "" {
			e.file = fileName(&e.Incident)
		}
		if err := r.State.Save(e.file, entryFormat, e); err != nil {
			return err
		}

		e.unsaved = false
		e.saved = now
		if e.Final {
			e.Pairs = nil
			e.onDisk = true
		}
	}
	return nil
}

// fileName returns the name of an incident's file, such as incidents/20261118T140500.123Z-3@0.json.
func fileName(i *checker.Incident) string {
	const longestKey = 100

	key := strings.Map(func(c rune) rune {
		if c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || strings.ContainsRune(",-@", c) {
			return c
		}
		return '_'
	}, i.Key)

	opened := i.Opened.UTC().Format("20060102T150405.000Z")
	return filepath.Join(entryFolder, fmt.Sprintf("%s-%.*s.json", opened, longestKey, key))
}

// prune removes the incidents that others have absorbed, and the oldest ones beyond the limit. Those of the Report stay.
func (r *run) prune(report *checker.Report) {
	excess := len(r.entries) - maxEntries
	if r.State.File(entryFolder) == "" {
		excess = len(r.entries) - maxInMemory
	}

	_, past := report.Record()
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool {
		reported := func(i checker.Incident) bool { return e.is(&i) }
		surplus := excess > 0 && e.Final && !slices.ContainsFunc(past, reported)
		if !surplus && !e.absorbed {
			return false
		}

		excess--
		if e.file != "" {
			_ = os.Remove(r.State.File(e.file)) // If the file stays, the next start finds it and tries again.
		}
		return true
	})
}
