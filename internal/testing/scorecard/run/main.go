// Command run plays the cases of package scorecard, and prints its table. `make scorecard` starts it.
//
//	run -cases 60 -out new.jsonl -against stored.jsonl   # plays what new.jsonl lacks, and compares
//	run -out new.jsonl -against stored.jsonl             # only compares
//	run -kind worsening -cases 36 -out new.jsonl         # plays lines that get worse; their cases are w1, w2 and so on
//	run -case 17                                         # tells the story of one seed or named course
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scorecard"
)

var (
	cases   = flag.Int("cases", 0, "how many generated cases the run has")
	first   = flag.Uint64("seed", 1, "the first seed")
	kinds   = flag.String("kind", "", "only these kinds, with commas: "+fmt.Sprint(scorecard.Kinds())+"; or "+scorecard.WorseningSet+", or some of "+fmt.Sprint(scorecard.WorseningKinds())+"; or "+scorecard.OutageSet+", or some of "+fmt.Sprint(scorecard.OutageKinds()))
	out     = flag.String("out", "", "the `file` with this build's results; its cases are not played again")
	against = flag.String("against", "", "the `file` with the results to compare with")
	workers = flag.Int("j", 1, "how many cases are played at once")
	limit   = flag.Duration("for", 0, "begin no case after this time")
	list    = flag.Bool("list", false, "print the cases, and play none")
	one     = flag.String("case", "", "tell the story of one seed or named course")
	texts   = flag.Bool("texts", false, "with -case: print the whole text of each message")
	profile = flag.String("profile", "", "write a CPU profile to this `file`")
)

// main runs as a test, because only a test can have simulated time.
func main() {
	flag.Parse()
	debug.SetGCPercent(400)

	everything := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(everything, []testing.InternalTest{{Name: "Scorecard", F: run}}, nil, nil)
}

func run(t *testing.T) {
	if *profile != "" {
		f, err := os.Create(*profile)
		check(err)
		check(pprof.StartCPUProfile(f))
		defer f.Close()
		defer pprof.StopCPUProfile()
	}

	switch {
	case flag.NArg() > 0:
		check(fmt.Errorf("unexpected argument %q; see -help", flag.Arg(0)))
	case *one != "":
		tellStory(t)
	case *list:
		for _, c := range chosen() {
			fmt.Println(c)
		}
	case *out == "":
		check(errors.New("name a file for the results with -out, or one case with -case"))
	default:
		score(t)
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "scorecard:", err)
		os.Exit(2)
	}
}

// wanted reports whether -kind includes a kind.
func wanted(kind scorecard.Kind) bool {
	switch *kinds {
	case "":
		return !kind.IsWorsening() && !kind.IsOutage()
	case scorecard.OutageSet:
		return kind.IsOutage()
	case scorecard.WorseningSet:
		return kind.IsWorsening()
	}
	return slices.Contains(strings.Split(*kinds, ","), string(kind))
}

// chosen returns the cases that the flags ask for.
func chosen() (all []scorecard.Case) {
	generate, known := scorecard.Generate, scorecard.Kinds()
	if strings.HasPrefix(*kinds, scorecard.WorseningSet) {
		generate, known = scorecard.GenerateWorsening, scorecard.WorseningKinds()
	}
	if strings.HasPrefix(*kinds, scorecard.OutageSet) {
		generate, known = scorecard.GenerateOutage, scorecard.OutageKinds()
	}

	for kind := range strings.SplitSeq(*kinds, ",") {
		if !slices.Contains([]string{"", scorecard.WorseningSet, scorecard.OutageSet}, *kinds) && !slices.Contains(known, scorecard.Kind(kind)) {
			check(fmt.Errorf("-kind: %q is none of %v", kind, known))
		}
	}

	for seed := *first; len(all) < *cases; seed++ {
		if c := generate(seed); wanted(c.Kind) {
			all = append(all, c)
		}
	}

	if *kinds == "" && *first == 1 {
		all = append(all, scorecard.OpenCases()...)
	}
	return all
}

func named(name string) (scorecard.Case, error) {
	if seed, err := strconv.ParseUint(name, 10, 64); err == nil {
		return scorecard.Generate(seed), nil
	}
	if seed, err := strconv.ParseUint(strings.TrimPrefix(name, "w"), 10, 64); err == nil {
		return scorecard.GenerateWorsening(seed), nil
	}
	if seed, err := strconv.ParseUint(strings.TrimPrefix(name, "o"), 10, 64); err == nil {
		return scorecard.GenerateOutage(seed), nil
	}

	known := slices.Concat(scorecard.CostCases(), scorecard.OpenCases())
	for _, course := range scorecard.Courses() {
		known = append(known, course.Case)
	}

	var names []string
	for _, c := range known {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}
	return scorecard.Case{}, fmt.Errorf("-case: %q is neither a seed nor one of %v", name, names)
}

func tellStory(t *testing.T) {
	c, err := named(*one)
	check(err)

	if c.Kind == scorecard.HealthyCost || c.Kind == scorecard.LossyCost {
		fmt.Printf("%v\n%+v\n", c, *scorecard.Measure(t, c).Cost)
		return
	}

	record := scorecard.Play(t, c)
	result, err := scorecard.Judge(record)
	check(err)

	result.Case = c.Name
	fmt.Printf("%s%+v\n", record.Story(*texts), result)
	if result.Worsening != nil {
		fmt.Printf("%+v\n", *result.Worsening)
	}
	if result.Outage != nil {
		fmt.Printf("%+v\n", *result.Outage)
	}
	if len(result.False) > 0 {
		t.Fail()
	}
}

func score(t *testing.T) {
	var stored []scorecard.Result
	if *against != "" {
		_, err := os.Stat(*against)
		check(err)
		stored, err = scorecard.Load(*against)
		check(err)
	}

	if *cases > 0 {
		playMissing(t)
	}

	results, err := scorecard.Load(*out)
	check(err)
	results = slices.DeleteFunc(results, func(r scorecard.Result) bool { return !wanted(r.Kind) })
	if len(results) == 0 {
		check(fmt.Errorf("%s has no such results; play some with -cases", *out))
	}

	for _, failure := range scorecard.Report(os.Stdout, results, stored) {
		fmt.Println(failure)
		t.Fail()
	}
}

// playMissing plays the chosen cases that have no result yet. After an interrupt it ends those that have begun.
func playMissing(t *testing.T) {
	have, err := scorecard.Load(*out)
	check(err)

	played := func(c scorecard.Case) bool {
		return slices.ContainsFunc(have, func(r scorecard.Result) bool { return r.Case == c.String() })
	}

	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	began := time.Now()

	for _, c := range scorecard.CostCases() {
		if *kinds == "" && !played(c) {
			check(scorecard.Append(*out, scorecard.Measure(t, c)))
		}
	}

	queue := make(chan scorecard.Case)
	var playing sync.WaitGroup
	for range max(*workers, 1) {
		playing.Go(func() {
			for c := range queue {
				t.Run(c.Name, func(t *testing.T) { playOne(t, c) })
			}
		})
	}

	for _, c := range slices.DeleteFunc(chosen(), played) {
		if ctx.Err() != nil || *limit > 0 && time.Since(began) > *limit {
			fmt.Fprintf(os.Stderr, "stopped before case %s; the same command continues there\n", c.Name)
			break
		}
		queue <- c
	}
	close(queue)
	playing.Wait()
}

func playOne(t *testing.T, c scorecard.Case) {
	result, err := scorecard.Judge(scorecard.Play(t, c))
	if err != nil || t.Failed() {
		t.Fatalf("%v: %v", c, err)
	}

	check(scorecard.Append(*out, result))
	fmt.Fprintf(os.Stderr, "%3d messages in %v\n", result.Messages, c)
}
