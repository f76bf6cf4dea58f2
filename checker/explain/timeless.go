package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// People quote lines without their times, and dmesg has none. If that is all there is, the answer is what single lines
// prove. It has no time, no duration, and nothing that follows from the pattern of events.

// timelessLine is a line without a time of day.
type timelessLine struct {
	file, text string
	why        logs.Obstacle
}

// keepTimeless keeps a line that could not be used, if it lacks only the time. Of many it keeps the last ones.
func (l *Logs) keepTimeless(line timelessLine) {
	const most = 4000

	if l.lines > 0 || line.why != logs.NoTime && line.why != logs.TimeSinceBoot {
		return
	}
	if len(l.timeless) == most {
		l.timeless = slices.Delete(l.timeless, 0, most/2)
	}
	l.timeless = append(l.timeless, line)
}

var sinceBoot = lazyregexp.New(`^.*?\[ *[0-9]+\.[0-9]{6}[^]]*\] +`)

// adoptTimeless adds the lines without a time as if all had come at one moment, unless there are lines with a time.
func (l *Logs) adoptTimeless() {
	if l.lines+l.taskLines > 0 {
		l.timeless = nil
		return
	}

	for rest := l.timeless; len(rest) > 0; {
		file := l.File()
		file.name = rest[0].file

		var text strings.Builder
		for ; len(rest) > 0 && rest[0].file == file.name; rest = rest[1:] {
			line := rest[0].text
			if rest[0].why == logs.TimeSinceBoot {
				line = sinceBoot.ReplaceAllString(line, "")
			}
			text.WriteString("00:00:00 " + line + "\n")
		}
		_ = logs.Scanner{Latest: l.day, Event: file.add}.Scan(strings.NewReader(text.String())) // A string can always be read.
	}
	l.releaseAll()
}

// explainTimeless explains the first line that proves a fault, or else quotes one that shows trouble.
func (l *Logs) explainTimeless() *Report {
	const withoutTimes = "The lines have no time of day, so they do not show what belongs together, or how long it lasted."

	r := &Report{Cause: CauseUnknown, Confidence: None, Resets: map[string]Reset{}}
	r.Lines = LineCount{Read: l.lines, Unknown: l.unknown.count, Undated: l.lines, Unreadable: max(0, l.gaps.unreadable()-l.lines), Other: l.gaps.otherLines}
	r.Obstacles = []string{obstacleTexts[l.timeless[0].why], "to collect a usable log, run: " + GoodLog}

	l.weighSigns()
	faults := withoutSymptoms(l.proven(causes))
	slices.SortStableFunc(faults, func(a, b *fault) int { return cmp.Compare(a.signs[0].line, b.signs[0].line) })
	var f *fault
	if faults = slices.Concat(faults, l.strays(), l.findAsides(), l.unknownWarnings()); len(faults) > 0 {
		f = faults[0]
		l.claim(f)
	}

	if f != nil && f.name != CauseUnknown {
		r.Advice = texts(l.advice(f))
	}
	r.Advice = append(r.Advice, "get the logs of all nodes with timestamps, and run explain again")

	if f == nil {
		r.Answer = []string{"None of these lines shows a fault by itself.", withoutTimes, whatToDo(r.Advice)}
	} else {
		r.Cause = f.name
		r.Confidence = atMost(cmp.Or(f.confidence, Possible), Likely)
		r.Detail = f.details()
		r.Answer = l.opening(f, l.summary(f), r.Advice)
		for _, why := range texts(l.tell(f, f.why...)) {
			if !slices.Contains(r.Answer, asSentence(why)) {
				r.Why = append(r.Why, why)
			}
		}
		r.Unknown = l.fillAll(f.unknown, f)
	}

	lostQuorum := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return !n.has(time.Time{}, n.until(), quorumLosses...) })
	if len(lostQuorum) > 0 {
		r.Answer = append(r.Answer, fmt.Sprintf("%s lost quorum.", format.List(nodeNames(lostQuorum))))
	}
	r.Answer = appendNew(r.Answer, withoutTimes)

	troubling := slices.DeleteFunc(l.signs(time.Time{}, l.span.last), func(s *sign) bool { return s.weight != troubling })
	if f != nil {
		troubling = slices.Concat(f.signs[:1], troubling)
	}
	r.Evidence = asLines(firstOfEachKind(troubling, maxProofs))
	for i := range r.Evidence {
		r.Evidence[i].At = time.Time{}
	}
	return r
}

// timelessWords replace the placeholders that need a time.
var timelessWords = map[string]string{
	"at": "that time", "for": "for an unknown time",
	"back": "may have come back", "stopped": "stopped or restarted",
}
