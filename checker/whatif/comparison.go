package whatif

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file compares the weak points of the last setting with those of the current one.

// parts returns what a weak point is about. Its name depends on how failures are grouped, and these do not.
func (w WeakPoint) parts() []string {
	if len(w.failures) > 0 {
		return w.failures
	}

	return []string{w.Name}
}

// within reports whether other weak points have all parts of w, with at least some harm.
func (w WeakPoint) within(others []WeakPoint, harm float64) bool {
	return !slices.ContainsFunc(w.parts(), func(part string) bool { return !hasPart(others, part, harm) })
}

func hasPart(all []WeakPoint, part string, harm float64) bool {
	return slices.ContainsFunc(all, func(w WeakPoint) bool { return w.harm >= harm && slices.Contains(w.parts(), part) })
}

// IsNew reports whether the change has added a weak point of the last setting, or a part of it.
func (r *Report) IsNew(w WeakPoint) bool { return !w.within(r.Settings[0].Weak, 0) }

// Comparison says what the change does to the weak points. It is empty unless there is one change.
func (r *Report) Comparison() string {
	if len(r.Settings) != 2 {
		return ""
	}
	before, after := r.Settings[0].Weak, r.Last().Weak

	var added, worse, fixed []string
	for _, w := range after {
		switch {
		case r.IsNew(w):
			added = append(added, w.Name)
		case !w.within(before, w.harm):
			worse = append(worse, w.Name)
		}
	}
	for _, w := range before {
		gone := slices.DeleteFunc(slices.Clone(w.parts()), func(part string) bool { return hasPart(after, part, 0) })
		if len(gone) == len(w.parts()) {
			gone = []string{w.Name}
		}
		fixed = append(fixed, gone...)
	}

	var clauses []string
	add := func(verb string, names []string) {
		if len(names) > 0 {
			clauses = append(clauses, verb+": "+WeakTitles(names))
		}
	}
	add("adds "+format.Plural(len(added), "a weak point", "weak points"), added)
	add("worsens "+format.Plural(len(worse), "a weak point", "weak points"), worse)
	add("fixes "+format.Plural(len(fixed), "a weak point", "weak points"), fixed)

	if len(clauses) == 0 {
		return "the change neither adds nor fixes a weak point"
	}
	return "the change " + strings.Join(clauses, "; it ")
}
