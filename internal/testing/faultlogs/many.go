package faultlogs

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

// Journal is runs of one cluster, moved apart in time as if they had come within some days.
type Journal []Run

// Journals puts runs together that followed each other in one cluster. A run that finds no company is left out.
func Journals(runs []Run, random *rand.Rand) (all []Journal) {
	const (
		maxRuns    = 6 // A report lists 20 incidents, and a run can have several.
		leastPause = 30 * time.Minute
		maxPause   = 30 * time.Hour
	)

	byCluster := map[string][]Run{}
	for _, run := range runs {
		cluster, _, _ := strings.Cut(run.Name, "-")
		byCluster[cluster] = append(byCluster[cluster], run)
	}

	for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
		for j := range slices.Chunk(byCluster[cluster], maxRuns) {
			for i := 1; i < len(j); i++ {
				j[i].later = j[i-1].later + leastPause + time.Duration(random.Int64N(int64(maxPause)))
			}
			if len(j) > 1 {
				all = append(all, j)
			}
		}
	}
	return all
}

// Whole returns the logs of all nodes for all runs.
func (j Journal) Whole() View {
	v := View{Name: "journal", Files: map[string]string{}}
	for _, run := range j {
		for name, text := range run.Whole().Files {
			v.Files[name] += text
		}
	}
	v.Files["corosync.conf"] = j[0].Conf
	return v
}

// Judge gives each incident of the answer to the run in which it lies, and returns the verdict on each run.
func (j Journal) Judge(r *explain.Report) ([]Verdict, error) {
	parts := make([]explain.Report, len(j))
	for _, incident := range r.Incidents {
		at := incident.From
		if len(incident.Resets) > 0 { // It begins with the node's last line, which may be of an earlier run.
			at = incident.To
		}

		i := len(j) - 1
		for i > 0 && at.Before(j[i].clock(j[i].Faults[0].From).Add(-time.Minute)) {
			i--
		}
		parts[i].Incidents = append(parts[i].Incidents, incident)
	}

	verdicts := make([]Verdict, len(j))
	for i, run := range j {
		parts[i].Cause = r.Cause

		var err error
		if verdicts[i], err = Judge(run, run.Whole(), &parts[i]); err != nil {
			return nil, err
		}
	}
	return verdicts, nil
}
