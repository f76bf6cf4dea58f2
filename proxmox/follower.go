package proxmox

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Follower keeps a Snapshot up to date from several readers. They do not wait for each other, and Latest never waits. A
// hanging /etc/pve or API becomes a Fault, and the data last read from it expires.
type Follower struct {
	feeds  []Feed
	latest atomic.Pointer[Snapshot]
	rounds atomic.Uint64
}

// Feed is a Reader with its interval.
type Feed struct {
	Reader  Reader
	Every   time.Duration // between the starts of two readings; zero: 2 s for files, 10 s for the API
	Timeout time.Duration // of one reading; zero: 2 s for files, 20 s for the API
	Rand    *rand.Rand    // varies the time between two readings, for a simulation; nil: random
}

// Reader reads one source. proxmox/pmxcfs and proxmox/api have one each.
type Reader interface {
	// Read returns the current data of the source, and Faults for data that could not be read. It should return when ctx ends; if it does not, it
	// is not called again until it has returned.
	Read(ctx context.Context) Snapshot
	// Source returns the origin of its parts.
	Source() Source
	// String returns its name in messages.
	String() string
}

const (
	maxPause = time.Minute      // between two readings of a source that fails
	keepFor  = 10 * time.Minute // maximum age of the data of a source that fails
)

// NewFollower returns a Follower with an empty Snapshot until Run is called. The feeds must be in the order of Merge.
func NewFollower(feeds ...Feed) *Follower {
	f := &Follower{feeds: slices.Clone(feeds)}
	for i := range f.feeds {
		every, timeout := 10*time.Second, 20*time.Second
		if feeds[i].Reader.Source() == FromFiles {
			every, timeout = filesEvery, filesEvery
		}
		if f.feeds[i].Every <= 0 {
			f.feeds[i].Every = every
		}
		if f.feeds[i].Timeout <= 0 {
			f.feeds[i].Timeout = timeout
		}
		if f.feeds[i].Rand == nil {
			f.feeds[i].Rand = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
		}
	}
	f.latest.Store(&Snapshot{})
	return f
}

// Latest returns the current Snapshot. It never blocks. The caller must not modify its slices and maps.
func (f *Follower) Latest() Snapshot { return *f.latest.Load() }

// roundEvery is the longest time between two rounds of Run.
const roundEvery = 5 * time.Second

// Rounds returns a number that rises at least every five seconds while Run works, whether the sources answer or not. If it
// stands still, the Snapshot is no longer kept up to date.
func (f *Follower) Rounds() uint64 { return f.rounds.Load() }

// Run reads the sources until ctx ends, and then returns nil. It must be called only once.
func (f *Follower) Run(ctx context.Context) error {
	readings := make(chan reading)
	var all sync.WaitGroup
	for i := range f.feeds {
		all.Go(func() { f.feeds[i].follow(ctx, i, readings) })
	}
	known := make([]Snapshot, len(f.feeds))
	for {
		f.rounds.Add(1)

		select {
		case <-ctx.Done():
			all.Wait()
			return nil
		case <-time.After(roundEvery):
		case r := <-readings:
			known[r.feed] = r.snapshot
			merged := Merge(known...)
			merged.rememberStopped(f.latest.Load())
			f.latest.Store(&merged)
		}
	}
}

// reading is the current Snapshot of a feed.
type reading struct {
	feed     int // its index
	snapshot Snapshot
}

// follow reads the source periodically, one reading at a time.
func (d Feed) follow(ctx context.Context, number int, readings chan<- reading) {
	var known Snapshot
	publish := func(got Snapshot) {
		known = got.keeping(known)
		select {
		case readings <- reading{number, known}:
		case <-ctx.Done():
		}
	}
	pause := d.Every
	for {
		started := time.Now()
		got, ok := d.read(ctx, publish)
		if !ok {
			return
		}
		publish(got)
		pause = min(2*pause, max(min(maxPause, 6*d.Every), d.Every))
		if got.Known(PartMembers) || got.Known(PartQuorum) || got.Known(PartWatchdog) { // a countdown needs every reading
			pause = d.Every
		}
		jittered := time.Duration(float64(pause) * (0.9 + 0.2*d.Rand.Float64())) // prevents agents from sending requests at the same time
		select {
		case <-time.After(time.Until(started.Add(jittered))):
		case <-ctx.Done():
			return
		}
	}
}

// read reads the source once. If that takes too long, it calls overdue once with a Fault, and continues to wait. It returns false when ctx
// ends.
func (d Feed) read(ctx context.Context, overdue func(Snapshot)) (Snapshot, bool) {
	limited, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	name := d.Reader.String() // not during Read, which may change it
	result := make(chan Snapshot, 1)
	go func() { result <- d.Reader.Read(limited) }()
	late := time.After(d.Timeout + time.Second) // a Reader that honors ctx has returned by then
	for {
		select {
		case s := <-result:
			return s, true
		case <-late:
			overdue(Snapshot{At: time.Now(), Faults: []Fault{{
				Source: d.Reader.Source(), Part: PartMembers, Kind: Hanging, Where: name,
				Reason: fmt.Sprintf("no answer within %s", d.Timeout), Hint: "read `systemctl status pve-cluster pveproxy`",
			}}})
		case <-ctx.Done():
			return Snapshot{}, false
		}
	}
}

// keeping returns s, completed with data from an earlier reading of the same source. Timestamps, names and configuration are kept for keepFor. Data that can
// change at any moment is not kept: quorum, tasks, the watchdog, online nodes and running guests.
func (s Snapshot) keeping(earlier Snapshot) Snapshot {
	s.View, s.Migration = cmp.Or(s.View, earlier.View), cmp.Or(s.Migration, earlier.Migration)
	for _, p := range []Part{PartMembers, PartHA, PartGuests, PartRules, PartConf} {
		if s.Known(p) || !earlier.Known(p) || s.At.Sub(earlier.Origins[p].At) >= keepFor {
			continue
		}
		switch s.copyPart(p, &earlier); p {
		case PartMembers:
			for i := range s.Nodes {
				s.Nodes[i].Online = Unknown
			}
		case PartGuests:
			s.Placement, s.PlacedAt = earlier.Placement, earlier.PlacedAt
			s.addUnclear(earlier.Unclear...)
			for i := range s.Guests {
				s.Guests[i].outdate()
			}
		}
	}
	return s
}
