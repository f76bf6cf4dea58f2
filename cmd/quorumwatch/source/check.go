package source

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// SavedCheck is an answer that a user has saved with check --json, as far as DiffChecks compares it.
type SavedCheck struct {
	whatif.Checked
	answer       whatif.Answer
	token, round format.Seconds
}

func (s *SavedCheck) basis() string {
	var probes uint64
	for _, p := range s.Paths {
		probes += p.Sent
	}
	return fmt.Sprintf("%s, %d probes on %s", format.Round(s.Length.Duration()), probes, format.Count(len(s.Paths), "path"))
}

func (s *SavedCheck) headroom() string {
	if !slices.ContainsFunc(s.Paths, func(p whatif.Path) bool { return p.Received > 0 }) {
		return "unknown"
	}
	return fmt.Sprintf("%s (margin %s)", format.Time(s.Gap.Duration()), format.Margin(1-s.Share))
}

// maxSavedCheck limits the size of a saved answer.
const maxSavedCheck = 64 << 20

// ReadSavedCheck reads the output of check --json, of any release.
func ReadSavedCheck(name string) (*SavedCheck, error) {
	text, err := ReadFile(name, maxSavedCheck)
	if err != nil {
		return nil, err
	}

	saved, err := decodeSavedCheck(text)
	if err != nil {
		return nil, input.WithHint(fmt.Errorf("%s: %w", name, err), "save an answer with: quorumwatch check --json > FILE")
	}
	return saved, nil
}

func decodeSavedCheck(text []byte) (*SavedCheck, error) {
	var answer struct {
		Schema   int
		Answer   whatif.Answer
		Check    *whatif.Checked
		Settings []struct{ Timers whatif.Timers }
	}
	err := json.Unmarshal(text, &answer)

	switch {
	case answer.Schema > whatif.Schema:
		return nil, fmt.Errorf("written by a newer quorumwatch (schema %d)", answer.Schema)
	case err != nil:
		return nil, fmt.Errorf("not an answer of check: %w", err)
	case answer.Schema == 1:
		return decodeFirstSchema(text)
	case answer.Check == nil || len(answer.Settings) == 0:
		return nil, errNoMeasurement
	}

	timers := answer.Settings[len(answer.Settings)-1].Timers
	return &SavedCheck{Checked: *answer.Check, answer: answer.Answer, token: timers.Token, round: timers.Round}, nil
}

var errNoMeasurement = errors.New("not an answer of check with a measurement")

// decodeFirstSchema reads an answer with schema 1.
func decodeFirstSchema(text []byte) (*SavedCheck, error) {
	var old struct {
		Verdict  string
		Basis    struct{ Length format.Seconds }
		Ring     struct{ Round format.Seconds }
		Limits   []whatif.Limit
		Paths    []measure.FirstPath
		Headroom struct {
			Token, Gap format.Seconds
			Share      float64
		}
	}
	if err := json.Unmarshal(text, &old); err != nil {
		return nil, fmt.Errorf("not an answer of check: %w", err)
	}

	rank := slices.Index([]string{"GO", "GO WITH CHANGES", "NOT ENOUGH DATA", "NO-GO"}, old.Verdict)
	if rank < 0 {
		return nil, errNoMeasurement
	}

	saved := &SavedCheck{
		Length: old.Basis.Length, Gap: old.Headroom.Gap, Share: old.Headroom.Share, Limits: old.Limits,
		answer: bestFirst[rank],
		token:  old.Headroom.Token,
		round:  old.Ring.Round,
	}
	for _, p := range old.Paths {
		saved.Paths = append(saved.Paths, p.Path())
	}
	return saved, nil
}
