package judge_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

type event struct {
	at       time.Duration
	key      string
	severity checker.Severity
	gone     bool
	title    string
}

// note records how the findings have changed.
func (s *scene) note(r checker.Report) {
	before := map[string]checker.Finding{}
	for _, f := range shown(s.last) {
		before[f.Key] = f
	}
	for _, f := range shown(r) {
		if most, ok := declared(f.Code); f.Code != "" && (!ok || f.Severity > most || f.Severity == checker.OK) {
			s.t.Errorf("at %v: %s is %v; the catalogue allows at most %v (declared %v)", s.now, f.Key, f.Severity, most, ok)
		}
		if b, ok := before[f.Key]; !ok || b.Severity != f.Severity {
			s.seen = append(s.seen, event{at: s.now, key: f.Key, severity: f.Severity, title: f.Title.String()})
		}
		delete(before, f.Key)
	}
	for k := range before {
		s.seen = append(s.seen, event{at: s.now, key: k, gone: true})
	}
}

// shown returns the findings of a report and its incidents, the latter as findings with keys such as "incident 4,5".
func shown(r checker.Report) []checker.Finding {
	out := slices.Clone(r.Findings)
	for _, i := range r.Incidents {
		out = append(out, checker.Finding{Key: "incident " + i.Key, Severity: i.Severity, Title: i.Title, Since: i.Since, Subject: i.Cause.String()})
	}
	return out
}

// declared returns the highest severity that the catalogue gives to a code.
func declared(code string) (most checker.Severity, ok bool) {
	for _, e := range checker.Catalogue() {
		if e.Code == code {
			return e.Severity, true
		}
	}
	return checker.OK, false
}

// first returns when a finding with that key first had at least that severity; -1 if never.
func (s *scene) first(key string, least checker.Severity) time.Duration {
	for _, e := range s.seen {
		if e.key == key && !e.gone && e.severity >= least {
			return e.at
		}
	}
	return -1
}

// worst returns the worst severity of findings since then, except for those with these codes.
func (s *scene) worst(since time.Duration, but ...string) checker.Severity {
	w := checker.OK
	for _, e := range s.seen {
		code, _, _ := strings.Cut(e.key, ":")
		if e.at > since && !e.gone && !slices.Contains(but, code) {
			w = max(w, e.severity)
		}
	}
	return w
}

func (s *scene) finding(key string) (checker.Finding, bool) {
	for _, f := range shown(s.last) {
		if f.Key == key {
			return f, true
		}
	}
	return checker.Finding{}, false
}

// log returns all changes, for messages of failed tests.
func (s *scene) log() string {
	var b strings.Builder
	for _, e := range s.seen {
		fmt.Fprintf(&b, "%8v %-30s %v gone=%v %s\n", e.at, e.key, e.severity, e.gone, e.title)
	}
	return b.String()
}
