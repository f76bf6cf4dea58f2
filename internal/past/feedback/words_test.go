package feedback

import (
	"go/scanner"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// speakers are the packages whose texts reach an incident or a message, and those that name the keys of corosync.conf.
const speakers = `alerts alerts/message checker checker/incident checker/forecast checker/model checker/units corosync
	corosync/totem proxmox probe/trace probe/counters internal/agent/lines internal/base/policy internal/base/phrase
	internal/base/faulttime internal/reports/story`

// calendar has the words that package time writes.
const calendar = "jan feb mar apr may jun jul aug sep oct nov dec mon tue wed thu fri sat sun utc"

// TestOwnWords keeps words.txt close to the sources; -update rewrites it. A word that it lacks only makes a file harder
// to read, so a new sentence does not fail the test.
func TestOwnWords(t *testing.T) {
	words := wordsInSources(t)
	if golden.Update() {
		golden.Check(t, "words.txt", strings.Join(words, "\n")+"\n")
		return
	}

	own := newCensor().own
	missing := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return own[word] })
	if len(words) < 1000 || len(missing) > len(words)/50 {
		t.Errorf("words.txt lacks %d of %d words; run this test with -update: %v", len(missing), len(words), missing)
	}
}

func wordsInSources(t *testing.T) []string {
	var (
		word    = regexp.MustCompile(wordPattern)
		verb    = regexp.MustCompile(`%[-+# 0-9.*\[\]]*[a-zA-Z]`)
		example = regexp.MustCompile(`^(pve|node|eth|eno|bond|vmbr|[a-z])?\d|example`) // It could be a real name or address.
	)

	found := map[string]bool{}
	for _, text := range append(literals(t), calendar) {
		for _, w := range word.FindAllString(strings.ToLower(verb.ReplaceAllString(text, " ")), -1) {
			if !example.MatchString(w) {
				found[w] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// literals returns the strings in the sources of the speakers.
func literals(t *testing.T) (all []string) {
	for folder := range strings.FieldsSeq(speakers) {
		files, _ := filepath.Glob(filepath.Join("../../..", folder, "*.go"))
		if len(files) == 0 {
			t.Fatalf("there is no package %s", folder)
		}

		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			var s scanner.Scanner
			s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
			for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
				if text, err := strconv.Unquote(literal); kind == token.STRING && err == nil && !strings.HasPrefix(text, "github.com/") {
					all = append(all, text)
				}
			}
		}
	}
	return all
}
