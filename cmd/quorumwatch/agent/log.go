package agent

import (
	"cmp"
	"slices"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// logChanges logs incidents that began, got worse, changed their cause or ended between two Reports. Findings are logged at
// debug level.
func logChanges(log *zerolog.Logger, old, rep *checker.Report) {
	if old == nil {
		old = &checker.Report{}
	}

	for i := range rep.Incidents {
		now := &rep.Incidents[i]
		was := incidentOf(old, now.Key)
		for _, former := range now.Former {
			was = cmp.Or(was, incidentOf(old, former))
		}

		switch {
		case was == nil:
			incidentEvent(log, now).Msg(now.Title.String())
		case now.Severity > was.Worst:
			incidentEvent(log, now).Msg("worse: " + now.Title.String())
		case now.Cause != was.Cause:
			incidentEvent(log, now).Msg("cause: " + now.Title.String())
		}
	}

	for i := range old.Incidents {
		if key := old.Incidents[i].Key; incidentOf(rep, key) == nil {
			logEnd(log, rep, key)
		}
	}

	if log.GetLevel() <= zerolog.DebugLevel {
		logFindings(log, old, rep)
	}
}

// logEnd logs the incident with a key if it has ended in this Report.
func logEnd(log *zerolog.Logger, rep *checker.Report, key string) {
	for i := range rep.Past {
		p := &rep.Past[i]
		if p.Key != key || !p.Ended.Equal(rep.At) {
			continue
		}

		withKeys(log.Info(), p).Stringer("cause", p.Cause).Stringer("worst", p.Worst).
			Float64("lasted_s", incident.Lasted(p).Seconds()).Float64("worst_gap_s", p.WorstGap.Duration().Seconds()).
			Int("token_losses", p.TokenLosses).Msg("over: " + p.Title.String())
		return
	}
}

func incidentEvent(log *zerolog.Logger, i *checker.Incident) *zerolog.Event {
	level := zerolog.WarnLevel
	if i.Severity == checker.Critical {
		level = zerolog.ErrorLevel
	}
	return withKeys(log.WithLevel(level), i).Stringer("severity", i.Severity).Stringer("cause", i.Cause)
}

// withKeys adds the key of an incident to a log line, and those under which earlier lines may have it.
func withKeys(line *zerolog.Event, i *checker.Incident) *zerolog.Event {
	line.Str("incident", i.Key)
	if len(i.Former) > 0 {
		line.Strs("former_keys", i.Former)
	}
	return line
}

// incidentOf returns the open incident with this key, or nil.
func incidentOf(rep *checker.Report, key string) *checker.Incident {
	for i := range rep.Incidents {
		if rep.Incidents[i].Key == key {
			return &rep.Incidents[i]
		}
	}
	return nil
}

// logFindings logs findings that began, changed their severity or ended between two Reports.
func logFindings(log *zerolog.Logger, old, rep *checker.Report) {
	same := func(a, b checker.Finding) bool { return a.Key == b.Key && a.Severity == b.Severity }
	if slices.EqualFunc(old.Findings, rep.Findings, same) {
		return
	}

	before := map[string]checker.Finding{}
	for _, f := range old.Findings {
		before[f.Key] = f
	}

	for _, f := range rep.Findings {
		was, existed := before[f.Key]
		delete(before, f.Key)
		if existed && was.Severity == f.Severity {
			continue
		}
		log.Debug().Str("code", f.Code).Str("subject", f.Subject).Stringer("severity", f.Severity).
			Str("incident", f.Incident).Msg(f.Title.String())
	}

	for _, f := range before {
		log.Debug().Str("code", f.Code).Str("subject", f.Subject).Msg("cleared: " + f.Title.String())
	}
}
