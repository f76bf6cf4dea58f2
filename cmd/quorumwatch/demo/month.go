package demo

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file invents the month before a tour, which would take hours to simulate. It is quiet but for a backup each
// night, which delays Corosync's packets until somebody limits its bandwidth. One night the limit is missing.

// The backups, by the number of days before the tour.
const (
	backupHour   = 2
	backupLength = 50 * time.Minute

	limitedSince = 17
	closestCall  = 5
)

// backupDelay returns the longest delay that a backup causes.
func backupDelay(daysAgo int) time.Duration {
	switch {
	case daysAgo == closestCall:
		return 1300 * time.Millisecond
	case daysAgo > limitedSince:
		return time.Duration(450+daysAgo%4*130) * time.Millisecond
	}
	return 150 * time.Millisecond
}

// backup is the backup of one night.
type backup struct {
	month.Task
	delay time.Duration
}

// backupsBefore returns the backups of the last month that have ended, the oldest first.
func backupsBefore(now time.Time) (all []backup) {
	for daysAgo := int(history.MaxAge / (24 * time.Hour)); daysAgo >= 0; daysAgo-- {
		start := time.Date(now.Year(), now.Month(), now.Day()-daysAgo, backupHour, 0, 0, 0, now.Location())

		// An agent reads its last hour as if it had just measured it.
		if end := start.Add(backupLength); now.Sub(end) > time.Hour {
			all = append(all, backup{month.Task{Load: proxmox.Backup, Start: start, End: end}, backupDelay(daysAgo)})
		}
	}
	return all
}

// inventMonth fills the state_dir of a node.
func (d *Demo) inventMonth(n corosync.Node) error {
	dir := statedir.New(d.stateDir(n), nil)
	backups := backupsBefore(d.cluster.Start)

	var journal month.Journal
	for _, b := range backups {
		journal.Tasks = append(journal.Tasks, b.Task)
	}
	if err := archive.SaveJournal(dir, journal); err != nil {
		return err
	}

	h := history.New(dir.File(agent.HistoryFile))
	random := rand.New(rand.NewPCG(3, 4)) // The month is the same on all nodes.

	end := d.cluster.Start.Truncate(history.Step)
	for at, step := d.cluster.Start.Add(-history.MaxAge).Truncate(time.Hour), time.Duration(0); at.Before(end); at = at.Add(step) {
		step = stepAt(end.Sub(at))

		for len(backups) > 0 && !at.Before(backups[0].End) {
			backups = backups[1:]
		}
		var delay time.Duration
		if len(backups) > 0 && !at.Before(backups[0].Start) {
			delay = time.Duration(float64(backups[0].delay) * (0.5 + random.Float64()/2))
		}

		d.addPoints(h, n, at, step, delay+time.Duration(random.Int64N(int64(noise))))

		// The time for a write grows with the square of its size.
		if at.Equal(at.Truncate(24 * time.Hour)) {
			if err := h.Write(at); err != nil {
				return errors.Join(err, h.Close())
			}
		}
	}

	return errors.Join(h.Write(d.cluster.Start), h.Close())
}

// noise is the longest delay at other times.
const noise = 400 * time.Microsecond

// stepAt returns the length of the points of an age. The charts of the last hours need the shortest.
func stepAt(age time.Duration) time.Duration {
	if age <= 3*time.Hour {
		return history.Step
	}
	return 5 * time.Minute
}

// addPoints adds a point to the ring and to each path of a node. In its time, the slowest packet had a delay.
func (d *Demo) addPoints(h *history.History, n corosync.Node, at time.Time, length, delay time.Duration) {
	const rotation = 20 * time.Millisecond // of the token on a quiet ring

	gap := checker.Seconds(rotation + delay)
	h.Add(history.Series{}, history.Point{
		At: at, Length: checker.Seconds(length), Token: checker.Seconds(d.token), WorstGap: gap, HighestGap: gap, Quorum: checker.Yes,
	})

	for _, peer := range d.cluster.Conf().Nodes {
		if peer.ID == n.ID {
			continue
		}

		usual := 2 * delays(siteOf(n), siteOf(peer))
		var trips stats.Histogram
		for _, trip := range []time.Duration{usual, usual, usual, usual + delay} {
			trips.Add(trip)
		}

		sent := uint64(length / probe.DefaultInterval)
		w := stats.Window{Covered: length, WorstGap: delay, Sent: sent, Received: sent}
		point := history.NewPath(at, w, trips)
		point.SetPeriods(nil)
		h.Add(history.Series{Peer: peer.ID}, point)
	}
}
