// Command run plays the cases of package scorecard, and prints its table. `make scorecard` starts it.
//
//	run -dir bin                          # plays the stored cases of all sets, and compares each with its stored result
//	run -dir bin -kind outage -seed 1001  # plays new ones of one set, and compares their rates with the stored ones
//	run -case 17                          # tells the story of one seed or named case
//
// It keeps the results and the stories of this build in that folder, and plays no case twice.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/scorecard"
)

var (
	cases   = flag.Int("cases", 0, "how many generated cases each set has, each also with starved agents (default: as many as are stored)")
	first   = flag.Uint64("seed", 1, "the first seed")
	kinds   = flag.String("kind", "", "only this set, or these kinds of one set, with commas")
	managed = flag.Bool("management", false, "give each case Proxmox VE and a working management network")
	dir     = flag.String("dir", "", "the `folder` for the results of this build")
	store   = flag.Bool("store", false, "replace the stored results; run it in the root of the module")
	informs = flag.Bool("informs", false, "fail only on a false statement")
	workers = flag.Int("j", 1, "how many cases are played at once")
	verbose = flag.Bool("progress", false, "print each case when it has been played")
	list    = flag.Bool("list", false, "print the cases, and play none")
	one     = flag.String("case", "", "tell the story of one seed or named case")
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
	case *dir == "" && !*list:
		check(errors.New("name a folder for the results with -dir, or one case with -case"))
	case *kinds != "":
		set, only, err := scorecard.Select(*kinds)
		check(err)
		score(t, set, only)
	default:
		for _, set := range scorecard.Sets() {
			score(t, set, nil)
		}
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "scorecard:", err)
		os.Exit(2)
	}
}

func tellStory(t *testing.T) {
	c, err := scorecard.Named(*one)
	check(err)

	if c.Kind.IsCost() {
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

// score plays the chosen cases of a set, and prints their table.
func score(t *testing.T, set scorecard.Set, only []scorecard.Kind) {
	chosen := set.Cases(*first, cmp.Or(*cases, set.Size), only)
	for k := 0; *managed && k < len(chosen); k++ {
		chosen[k] = chosen[k].Managed()
	}
	if *list {
		for _, c := range chosen {
			fmt.Println(c)
		}
		return
	}

	if set.Name == scorecard.Sets()[0].Name && only == nil && *first == 1 {
		chosen = append(scorecard.CostCases(), chosen...)
	}

	file := filepath.Join(*dir, set.Name+".jsonl")
	check(os.MkdirAll(*dir, 0o755))
	playMissing(t, file, chosen)

	all, err := scorecard.Load(file)
	check(err)
	var results []scorecard.Result
	for _, c := range chosen {
		if k := slices.IndexFunc(all, func(r scorecard.Result) bool { return r.Case == c.String() }); k >= 0 {
			results = append(results, all[k])
		}
	}

	if *store {
		check(scorecard.Save(filepath.Join("internal/testing/scorecard", set.File()), results))
	}
	compare(t, set, results)
}

func compare(t *testing.T, set scorecard.Set, results []scorecard.Result) {
	stored, err := set.Stored()
	check(err)

	fmt.Printf("\nThe set %q: ", set.Name)
	for _, row := range scorecard.Report(os.Stdout, results, stored) {
		if fmt.Println(row); !*informs && !*store {
			t.Fail()
		}
	}
	for _, statement := range scorecard.FalseStatements(results) {
		fmt.Println(statement)
		t.Fail()
	}
}

// playMissing plays the cases that have no result in a file yet. After an interrupt it ends those that have begun.
func playMissing(t *testing.T, file string, cases []scorecard.Case) {
	have, err := scorecard.Load(file)
	check(err)

	played := func(c scorecard.Case) bool {
		return slices.ContainsFunc(have, func(r scorecard.Result) bool { return r.Case == c.String() })
	}

	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	queue := make(chan scorecard.Case)
	var playing sync.WaitGroup
	for range max(*workers, 1) {
		playing.Go(func() {
			for c := range queue {
				t.Run(c.Name, func(t *testing.T) { playOne(t, file, c) })
			}
		})
	}

	for _, c := range slices.DeleteFunc(slices.Clone(cases), played) {
		if c.Kind.IsCost() { // These come first, so nothing runs beside them.
			check(scorecard.Append(file, scorecard.Measure(t, c)))
		} else if ctx.Err() == nil {
			queue <- c
		}
	}
	close(queue)
	playing.Wait()

	if ctx.Err() != nil {
		t.Fatal("stopped; the same command continues here")
	}
}

func playOne(t *testing.T, file string, c scorecard.Case) {
	record := scorecard.Play(t, c)
	check(os.WriteFile(filepath.Join(*dir, c.Name+".txt"), []byte(record.Story(true)), 0o644))

	result, err := scorecard.Judge(record)
	if err != nil || t.Failed() {
		t.Fatalf("%v: %v", c, err)
	}

	check(scorecard.Append(file, result))
	if *verbose {
		fmt.Fprintf(os.Stderr, "%3d messages in %v\n", result.Messages, c)
	}
}
