package scorecard

import (
	"embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Set is a generator of cases, with the results that are stored for its first seeds.
type Set struct {
	Name     string
	Size     int // The first seeds up to this one are stored.
	prefix   string
	generate func(seed uint64) Case
	kinds    []Kind
}

// Sets returns all sets.
func Sets() []Set {
	return []Set{
		{"faults", 60, "", Generate, Kinds()},
		{OutageSet, 18, "o", GenerateOutage, OutageKinds()},
		{WorseningSet, 9, "w", GenerateWorsening, WorseningKinds()},
	}
}

// Select returns the set with a name, or else the set of some kinds, which are separated by commas.
func Select(text string) (set Set, kinds []Kind, err error) {
	for name := range strings.SplitSeq(text, ",") {
		kinds = append(kinds, Kind(name))
	}

	var known []string
	for _, set := range Sets() {
		if set.Name == text {
			return set, nil, nil
		}
		if !slices.ContainsFunc(kinds, func(k Kind) bool { return !slices.Contains(set.kinds, k) }) {
			return set, kinds, nil
		}
		known = append(known, fmt.Sprint(set.Name, " ", set.kinds))
	}
	return set, nil, fmt.Errorf("%q is neither a set nor kinds of one set: %s", text, strings.Join(known, "; "))
}

// Cases returns that many cases of some kinds from a seed on, and each again with starved agents. No kinds mean all.
// The first seeds of all faults come with the OpenCases.
func (s Set) Cases(first uint64, count int, kinds []Kind) (all []Case) {
	for seed := first; len(all) < 2*count; seed++ {
		if c := s.generate(seed); kinds == nil || slices.Contains(kinds, c.Kind) {
			all = append(all, c, c.Starving())
		}
	}

	if s.prefix == "" && kinds == nil && first == 1 {
		all = append(all, OpenCases()...)
	}
	return all
}

// Named returns the case with a name: a seed, a story or another one that is written out. An "s" after a seed starves the agents,
// and a final "m" adds a management network.
func Named(name string) (Case, error) {
	written := slices.Concat(CostCases(), OpenCases())
	for _, story := range Stories() {
		written = append(written, story.Case)
	}

	var names []string
	for _, c := range written {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}

	if plain, managed := strings.CutSuffix(name, "m"); managed {
		c, err := Named(plain)
		return c.Managed(), err
	}

	plain, starved := strings.CutSuffix(name, "s")
	for _, set := range Sets() {
		digits, found := strings.CutPrefix(plain, set.prefix)
		seed, err := strconv.ParseUint(digits, 10, 64)

		switch {
		case !found || err != nil:
		case starved:
			return set.generate(seed).Starving(), nil
		default:
			return set.generate(seed), nil
		}
	}
	return Case{}, fmt.Errorf("%q is neither a seed, such as 17, 17s, o17 or w17, nor one of %v", name, names)
}

//go:embed testdata/*.jsonl
var storedFiles embed.FS

// File returns the file with the stored results, relative to this package.
func (s Set) File() string { return "testdata/" + s.Name + ".jsonl" }

// Stored returns the stored results.
func (s Set) Stored() ([]Result, error) {
	data, err := storedFiles.ReadFile(s.File())
	if err != nil {
		return nil, err
	}
	return parse(s.File(), data)
}
