package redact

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
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

// speakers are the packages whose texts reach a report, a message or a line of a log, and those that name the keys of
// corosync.conf.
const speakers = `alerts alerts/message checker checker/explain checker/finding checker/risk/forecast checker/incident checker/outage checker/lint
	checker/risk/margin checker/risk/model checker/topology internal/format checker/whatif corosync corosync/ctl corosync/logs corosync/totem
	corosync/votequorum proxmox proxmox/api proxmox/pmxcfs probe probe/counters probe/echo probe/nic probe/nic/kernel probe/route
	probe/size probe/stamp probe/trace probe/udp cmd/quorumwatch/agent checker/risk/lines checker/history/record checker/judge checker/judge/* checker/policy
	internal/statedir cmd/quorumwatch/measure checker/view internal/input internal/manual probe/mesh
	probe/nic/netdev proxmox/placement`

// TestOwnWords keeps words.txt equal to the sources; -update rewrites it. A word that it lacks would spoil a sentence.
func TestOwnWords(t *testing.T) {
	golden.Check(t, "words.txt", strings.Join(wordsInSources(t), "\n")+"\n")
}

// verb matches what a program fills in.
var verb = regexp.MustCompile(`%[-+#0-9.*\[\]]*[a-zA-Z]|\{[a-z_]*\}`)

func wordsInSources(t *testing.T) []string {
	example := regexp.MustCompile(`^(pve|node|[a-z])\d+$|^[\d.:/-]+$|example|^(north|south)$`)     // It could be a real name or address.
	setting := regexp.MustCompile(`^(?:totem|quorum|logging|system|nodelist)\.(?:.*\.)?([a-z_]+)`) // corosync.conf has it without sections.

	found := map[string]bool{}
	for _, text := range literals(t) {
		text = strings.ToLower(verb.ReplaceAllString(text, " "))
		for text != "" {
			c, size := utf8.DecodeRuneInString(text)
			if isLetter(c) || c == '/' && !endsWord(text[1:]) {
				word := firstWord(text)
				size = len(word)
				if !example.MatchString(word) && !figure.MatchString(word) {
					found[word] = true
					found[strings.TrimPrefix(word, "/")] = true // It may follow a name.
				}
				if m := setting.FindStringSubmatch(word); m != nil {
					found[m[1]] = true
				}
			}
			text = text[size:]
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// literals returns the strings in the sources of the speakers.
func literals(t *testing.T) (all []string) {
	for folder := range strings.FieldsSeq(speakers) {
		files, _ := filepath.Glob(filepath.Join("../..", folder, "*.go"))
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
