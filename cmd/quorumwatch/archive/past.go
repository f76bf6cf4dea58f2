// Package archive keeps what an agent needs to look back, and serves it: the evidence of each incident or of any period,
// the post-mortem of each outage, and the summary of the month. The packages evidence, postmortem and month compute these, and package page shows them.
//
// # Files
//
// Each incident has a file in the folder "incidents" of state_dir, so that a write is small and damage costs one incident.
// The journal of changes and tasks is "journal.json", and the log of levels and messages "messages.json". All have
// a format number: see package statedir.
package archive

import (
	"context"
	"errors"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Config connects a Keeper to its agent. The functions must be safe for concurrent use.
type Config struct {
	Report  func() *checker.Report             // It returns nil before the first Report.
	Record  func(context.Context) *trace.Trace // It returns a snapshot, or nil if there is none.
	Points  evidence.Points
	Setup   func() month.Setup
	Tasks   func() []proxmox.Task
	Guests  func() []proxmox.Guest // It may be nil.
	Standby func() bool            // Another agent owns the files.

	// Recalled delivers the incidents that an earlier run has stored as open, before the first Report that continues them.
	Recalled <-chan []checker.Incident

	// Earlier returns the record that an earlier run has stored, or nil. It returns it only once.
	Earlier func() *trace.Trace

	// Moves returns when the incidents of earlier runs opened according to the Reports, if the clock was set back since.
	Moves func() instants.Moves

	// The file for feedback needs these. Stored returns the newest trace on disk that begins before an instant, or nil.
	Settings func(*checker.Report) feedback.Settings
	Stored   func(time.Time) *trace.Trace

	State *statedir.Dir
	Port  uint16 // The probes go to this port.
	Log   zerolog.Logger
}

// Keeper follows the incidents and the setup of a node. Handler shows what it has.
type Keeper struct {
	config Config
	kept   atomic.Pointer[kept]
	book   logbook
}

// kept is what a Keeper has. It is immutable once published.
type kept struct {
	entries  []entry
	journal  month.Journal
	silences []evidence.Silence
}

// New returns a Keeper. Run starts it.
func New(c Config) *Keeper {
	k := &Keeper{config: c}
	k.kept.Store(&kept{})
	return k
}

const (
	followEvery = 5 * time.Second
	writeAgain  = 30 * time.Second // A write that failed is repeated after this time.

	journalFile   = "journal.json"
	journalFormat = 1
)

// SaveJournal writes the journal that a Keeper begins with. The demo uses it for its invented month.
func SaveJournal(dir *statedir.Dir, j month.Journal) error {
	return dir.Save(journalFile, journalFormat, j)
}

// Run works until pause returns false, and then writes what is not written yet.
func (k *Keeper) Run(ctx context.Context, pause func(context.Context, time.Duration) bool) {
	r := run{Config: k.config, book: &k.book, wait: time.Second}
	r.loadJournal()
	r.loadLog()
	r.entries = r.loadEntries()

	for {
		k.kept.Store(new(r.kept))
		if !pause(ctx, r.wait) {
			break
		}
		if report := r.Report(); report != nil {
			r.step(ctx, report)
		}
	}

	if report := r.Report(); report != nil {
		r.merge(report)
		r.write(report, true)
	}
}

// run is the state of Keeper.Run.
type run struct {
	Config
	kept

	book           *logbook
	listener       evidence.Listener
	wait           time.Duration // The next step is due after this time.
	followed       time.Time
	sawSettings    bool
	journalUnsaved bool
	failed         time.Time // The last write failed at this time. It is zero after a success.
}

func (r *run) step(ctx context.Context, report *checker.Report) {
	r.silences, r.wait = r.listener.Listen(report)
	r.book.change(func(l feedback.Log) (feedback.Log, bool) { return l.Follow(report) })
	if report.At.Sub(r.followed) < followEvery {
		return
	}
	r.followed = report.At

	r.merge(report)
	r.catchUp(report)
	r.follow(ctx, report)
	r.noteSetup(report.At)
	r.write(report, false)
}

// merge brings the entries up to date with a Report.
func (r *run) merge(report *checker.Report) {
	select {
	case open := <-r.Recalled:
		r.entries = recall(r.entries, open, r.Moves())
	default:
	}

	r.entries = merge(r.entries, report, r.Moves())
}

// catchUp adds the last packets before a hard reset to the incidents of that time. Their files are up to five minutes older
// than the stored record, and the present record lacks that time if the node was off for long.
func (r *run) catchUp(report *checker.Report) {
	if r.Earlier == nil {
		return
	}
	earlier := r.Earlier()
	if earlier == nil {
		return
	}

	_, next := earlier.Span()
	end := earlier.Start.Add(earlier.At(next))
	if end.After(report.At) { // The clock was set back, so the record does not fit the times of the incidents.
		return
	}

	then := *report
	then.At, then.Periods = end.Add(evidence.Settled), nil
	for n := range r.entries {
		e := &r.entries[n]
		if e.Final || e.absorbed || e.Incident.Opened.After(then.At) {
			continue
		}
		pairs, err := r.pairsOf(e)
		if err != nil {
			continue // The next step reports that.
		}

		if then.Periods == nil {
			then.Periods = period.Of(earlier)
		}
		e.setPairs(evidence.Source{Report: &then, Record: earlier}.Follow(&e.Incident, pairs))
	}
}

// follow adds the newest packets to the incidents that are not final.
func (r *run) follow(ctx context.Context, report *checker.Report) {
	source := evidence.Source{Report: report, Silences: r.silences}
	hasRecord := func() bool {
		if source.Record == nil {
			source.Record = r.Record(ctx)
		}
		return source.Record != nil
	}

	for i := range r.entries {
		e := &r.entries[i]
		if e.Final || e.absorbed {
			continue
		}
		if !hasRecord() {
			return
		}

		pairs, err := r.pairsOf(e)
		if err != nil {
			r.Log.Warn().Err(err).Msg("the earlier packets of an incident are lost")
		}
		e.update(source, pairs)
	}
}

func (r *run) loadJournal() {
	err := r.State.Load(journalFile, journalFormat, &r.journal)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.Log.Warn().Err(err).Msg("the earlier changes of the setup are lost")
	}
}

// noteSetup adds changes and tasks to the journal.
func (r *run) noteSetup(now time.Time) {
	setup := r.Setup()
	journal, newSetup := r.journal.WithSetup(now, setup, !r.sawSettings)
	journal, newTasks := journal.WithTasks(r.Tasks())

	r.journal = journal
	r.sawSettings = r.sawSettings || setup.Settings != nil
	r.journalUnsaved = r.journalUnsaved || newSetup || newTasks
}

// write writes the files that are due, or at the end all that have changed.
func (r *run) write(report *checker.Report, end bool) {
	now := report.At
	waiting := !r.failed.IsZero() && now.Sub(r.failed) < writeAgain
	if r.Standby() || waiting && !end {
		return
	}

	r.prune(report)
	err := r.saveEntries(now, end)
	if err == nil && r.journalUnsaved {
		err = SaveJournal(r.State, r.journal)
		r.journalUnsaved = err != nil
	}
	if err == nil {
		err = r.saveLog()
	}

	if err != nil && r.failed.IsZero() {
		r.Log.Error().Err(err).Msg("the incident history cannot be saved; a restart would lose its newest part")
	}
	r.failed = time.Time{}
	if err != nil {
		r.failed = now
	}
}
