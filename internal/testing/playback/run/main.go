// Command run plays the file of 'quorumwatch incidents --redact' to this build, and prints its levels and messages beside
// the recorded ones. `make playback FILE=wrong.json` starts it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/testing/playback"
)

var (
	texts    = flag.Bool("texts", false, "print the whole text of each message")
	receiver = flag.Int("receiver", 1, "compare the messages of the receiver with this `number`")
	seed     = flag.Uint64("seed", 1, "choose other phases for Corosync's timers")
)

// main runs as a test, because only a test can have simulated time.
func main() {
	flag.Parse()

	everything := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(everything, []testing.InternalTest{{Name: "Playback", F: run}}, nil, nil)
}

// run ends the program itself, because "PASS" would read as a verdict on the file.
func run(t *testing.T) {
	if err := play(t); err != nil {
		fmt.Fprintln(os.Stderr, "playback:", err)
		os.Exit(2)
	}
	if !t.Failed() {
		os.Exit(0)
	}
}

func play(t *testing.T) error {
	if flag.NArg() != 1 {
		return errors.New("name one file of 'quorumwatch incidents --redact': make playback FILE=wrong.json")
	}

	file, err := os.Open(flag.Arg(0))
	if err != nil {
		return err
	}
	defer file.Close()

	c := playback.Case{Receiver: *receiver, Seed: *seed}
	if c.File, c.Trace, err = feedback.Decode(file); err != nil {
		return fmt.Errorf("%s: %w", file.Name(), err)
	}

	result, err := playback.Play(t, c)
	if err != nil {
		return fmt.Errorf("%s: %w", file.Name(), err)
	}
	fmt.Print(c.Table(result, *texts))
	return nil
}
