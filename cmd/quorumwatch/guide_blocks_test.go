package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// This file reads and writes the examples of the guide. A comment above a code block says how the block is made:
//
//	<!-- run: anywhere -->                    the commands after "$ " need no cluster
//	<!-- run: demo; at: 15s; show: 1 3 -->    they ask the demo at that time; the page shows two paragraphs of each answer
//	<!-- run: demo; at: 2m; varies -->        the answer depends on chance, so it is written and not compared
//	<!-- run: message; at: 2m13s -->          the block is the message about the demo's worst incident
//	<!-- not run: needs a terminal -->        only the flags are checked
//
// "show: nothing" leaves the answers out. guide_test.go has the settings that "run" can name.

// block is a code block of the guide, with what its comment says.
type block struct {
	// place is the page and the line, for messages.
	place string

	// text is the content, which is at begin:end in the page.
	text       string
	begin, end int

	setting string
	at      time.Duration
	varies  bool

	// notRun is the reason for which the block is not run.
	notRun string

	// show has the numbers of the paragraphs that the page shows, from 1. If it is nil, the page shows all.
	show []int
}

var markedBlock = regexp.MustCompile("(?ms)(?:^<!-- ([^\n]*) -->\n)?^ *```[a-z]*\n(.*?)^ *```$")

// blocksOf returns the code blocks of a page.
func blocksOf(name, page string) ([]*block, error) {
	var all []*block

	for _, match := range markedBlock.FindAllStringSubmatchIndex(page, -1) {
		b := &block{begin: match[4], end: match[5], text: page[match[4]:match[5]]}
		b.place = fmt.Sprintf("%s:%d", name, strings.Count(page[:b.begin], "\n"))

		if match[2] >= 0 {
			if err := b.readComment(page[match[2]:match[3]]); err != nil {
				return nil, fmt.Errorf("%s: %w", b.place, err)
			}
		}
		if b.setting == "" && b.notRun == "" && len(callsIn(b.text)) > 0 {
			return nil, fmt.Errorf("%s: the block calls quorumwatch, and no comment says how to run it or why not", b.place)
		}

		all = append(all, b)
	}

	return all, nil
}

func (b *block) readComment(comment string) (err error) {
	for part := range strings.SplitSeq(comment, "; ") {
		switch key, value, _ := strings.Cut(part, ": "); key {
		case "run":
			b.setting = value
		case "not run":
			b.notRun = value
		case "varies":
			b.varies = true
		case "at":
			b.at, err = time.ParseDuration(value)
		case "show":
			b.show, err = paragraphNumbers(value)
		default:
			err = fmt.Errorf("unknown %q", part)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

func paragraphNumbers(list string) ([]int, error) {
	numbers := []int{}
	if list == "nothing" {
		return numbers, nil
	}

	for word := range strings.FieldsSeq(list) {
		n, err := strconv.Atoi(word)
		if err != nil {
			return nil, err
		}
		numbers = append(numbers, n)
	}

	return numbers, nil
}

// commands returns the lines for the shell.
func (b *block) commands() (all []string) {
	for line := range strings.SplitSeq(b.text, "\n") {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			all = append(all, command)
		}
	}
	return all
}

// excerpt returns the paragraphs of an answer that the page shows, with "..." in place of the others.
func (b *block) excerpt(answer string) (string, error) {
	if answer == "" || b.show != nil && len(b.show) == 0 {
		return "", nil
	}

	paragraphs := strings.Split(strings.TrimRight(answer, "\n"), "\n\n")
	if len(b.show) > 0 && slices.Max(b.show) > len(paragraphs) {
		return "", fmt.Errorf("the answer has only %d paragraphs:\n%s", len(paragraphs), answer)
	}

	for i := range paragraphs {
		if b.show != nil && !slices.Contains(b.show, i+1) {
			paragraphs[i] = "..."
		}
	}

	text := strings.Join(slices.Compact(paragraphs), "\n\n") + "\n"
	return strings.NewReplacer("\n\n...\n\n", "\n...\n", "\n\n...", "\n...", "...\n\n", "...\n").Replace(text), nil
}

// measured matches what differs between two runs of the demo: times, shares and their bars.
var measured = regexp.MustCompile(`\d+:\d\d[\d:.]*|(?:\b[\d.]+ ?(?:to [\d.]+ )?(?:%|(?:µs|ms|s|min)\b) ?)+|[·█-▏]{8,}`)

// shows reports whether the block still shows what a run has printed.
func (b *block) shows(printed string) bool {
	if b.at == 0 {
		return b.text == printed
	}

	words := func(text string) string {
		return strings.Join(strings.Fields(measured.ReplaceAllString(strings.Join(strings.Fields(text), " "), " # ")), " ")
	}
	return words(b.text) == words(printed)
}

func TestGuideBlocks(t *testing.T) {
	const command = "```console\n$ quorumwatch status\n```\n"

	for _, page := range []string{command, "<!-- rnu: demo -->\n" + command, "<!-- run: demo; at: 3 -->\n" + command} {
		if _, err := blocksOf("a.md", page); err == nil {
			t.Errorf("accepted:\n%s", page)
		}
	}

	all, err := blocksOf("a.md", "```yaml\na: 1\n```\n\n<!-- run: demo; at: 3s; show: 2 -->\n"+command)
	if err != nil || len(all) != 2 {
		t.Fatal(all, err)
	}

	b := all[1]
	if got, err := b.excerpt("a\n\nb\n\nc\n\nd\n"); got != "...\nb\n...\n" || err != nil {
		t.Errorf("excerpt %q, %v", got, err)
	}
	if _, err := b.excerpt("a\n"); err == nil {
		t.Error("a missing paragraph is accepted")
	}

	b.text = "02:08:15 b1 will be fenced in 58 to 70 s, with 2 of 5 votes"
	if !b.shows("02:08:16 b1 will be fenced in\n1 min 2 s, with 2 of 5 votes") || b.shows("02:08:15 b1 will be fenced in 58 to 70 s, with 3 of 5 votes") {
		t.Error("times must not count, and votes must")
	}
}
