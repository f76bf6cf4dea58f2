package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// Problem is one mistake in a configuration. The errors of this package are Problems, joined if there are several.
type Problem struct {
	Place  string // file:line, "environment" or "command line"
	Key    string // probe.interval, QUORUMWATCH_PROBE_INTERVAL or --probe-interval; "" if it concerns the whole place
	Reason string
	Hint   string // what to do; may be empty
	Err    error  // the cause, if the operating system reported one
}

// problem returns a Problem that has no place yet.
func problem(hint, reason string, args ...any) *Problem {
	return &Problem{Reason: fmt.Sprintf(reason, args...), Hint: hint}
}

// at sets the place of a Problem.
func (p *Problem) at(place, key string) *Problem {
	p.Place, p.Key = place, key
	return p
}

// Error returns "place: key: reason".
func (p *Problem) Error() string {
	var parts []string
	for _, s := range []string{p.Place, p.Key, p.Reason} {
		if s != "" {
			parts = append(parts, s)
		}
	}
	return strings.Join(parts, ": ")
}

// Unwrap returns the cause.
func (p *Problem) Unwrap() error { return p.Err }

// Hints returns what to do about it.
func (p *Problem) Hints() []string { return []string{p.Hint} }

// removedKeys are keys that no longer exist, each with what replaces it.
var removedKeys = map[string]string{
	"alerts.webhooks": "use alerts.receivers, with type: webhook and, for the same notifications as before, min_severity: critical; see " +
		manual.Page("alerts.md"),
}

// hintForKey suggests a key for an unknown one: a sibling, or a key elsewhere.
func hintForKey(path, word string, siblings map[string]reflect.Type) string {
	word = clip(word)
	if group, name, dotted := strings.Cut(word, "."); dotted {
		return fmt.Sprintf("keys are nested: write %s: below %s:", name, group)
	}
	var elsewhere []string
	for _, k := range keys() {
		if strings.HasSuffix("."+k.path, "."+word) {
			elsewhere = append(elsewhere, k.path)
		}
	}
	if len(elsewhere) > 0 && path == "" {
		return "did you mean " + strings.Join(elsewhere, " or ") + "?"
	}
	return didYouMean(word, slices.Collect(maps.Keys(siblings)))
}

// hintForVariable suggests a variable for an unknown one. It compares the names without the common prefix.
func hintForVariable(name string, known []string) string {
	for path, hint := range removedKeys {
		if name == (key{path: path}).variable() {
			return hint
		}
	}

	names := make([]string, len(known))
	for i, k := range known {
		names[i] = strings.ToLower(strings.TrimPrefix(k, prefix))
	}
	if near := nearest(clip(strings.TrimPrefix(name, prefix)), names); near != "" {
		return "did you mean " + prefix + strings.ToUpper(near) + "?"
	}
	return "'quorumwatch config example' lists all of them"
}

// didYouMean suggests the most similar of the known words, or lists them all.
func didYouMean(word string, known []string) string {
	if near := nearest(word, known); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return "known here: " + strings.Join(slices.Sorted(slices.Values(known)), ", ")
}

// nearest returns the known word that is spelled most like word; "" if none is similar.
func nearest(word string, known []string) string {
	best, distance := "", min(len(word)/3+2, 4)
	for _, k := range known {
		if d := input.TypingErrors(strings.ToLower(word), k); d < distance {
			best, distance = k, d
		}
	}
	return best
}
