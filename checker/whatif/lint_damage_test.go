package whatif

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
)

func TestFixMovesComments(t *testing.T) {
	for name, lines := range map[string][]int{"fix-removes-the-encryption": {4}, "only-the-first-comment-is-named": {4, 5, 6}} {
		text, err := os.ReadFile("testdata/" + name + ".conf")
		if err != nil {
			t.Fatal(err)
		}

		f := Lint(name, text, lint.Input{})
		for _, line := range lines {
			if !slices.ContainsFunc(f.Findings, func(x finding.Finding) bool { return x.Line == line }) {
				t.Errorf("%s: line %d is not named", name, line)
			}
		}
		if f.Cure == nil || !strings.Contains(string(f.Cure.After), "  # encrypt\n  secauth: on\n") {
			t.Errorf("%s: the correction is %+v", name, f.Cure)
			continue
		}
		if after := Lint(name, f.Cure.After, lint.Input{}); after.Answer != Good || !after.config.Crypto {
			t.Errorf("%s: %s after the correction\n%s", name, after.Text, f.Cure.After)
		}
		if !strings.Contains(f.Cure.Caution, "/etc/corosync/authkey") {
			t.Errorf("%s: the correction switches encryption on, and says %q", name, f.Cure.Caution)
		}
	}
}

// TestFixKeepsWhatItCannotRead has lines whose meaning only their author knows.
func TestFixKeepsWhatItCannotRead(t *testing.T) {
	for _, lines := range []string{
		"secauth: of", "secauth: no", "secauth: maybe", "secauth: # on", "secauth: on;secauth: off", "crypto: aes256", "token_timeout: 5000",
		"token: 5000;token: 9000", "link_mode: fastest", "two_node: 1", "crypto_cipher: aes12", "crypto_hash: sha2", "crypto_cipher: non",
		"secauth: on;key: 0123456789 #abcdef",
	} {
		text := strings.Replace(string(confWith(lines, "")), "secauth: on", "", 1)
		f := Lint("c", []byte(text), lint.Input{})
		if f.Answer == Good || f.Cure != nil {
			t.Errorf("%s: %v, with the correction %+v", lines, f.Answer, f.Cure)
		}
	}
}

func TestFixCompletesEncryption(t *testing.T) {
	text := strings.Replace(string(confWith("crypto_cipher: aes256", "")), "secauth: on", "", 1)
	if cure := Lint("c", []byte(text), lint.Input{}).Cure; cure == nil || cure.Change != "--set totem.crypto_hash=sha256" {
		t.Errorf("the correction of a cipher without a hash is %+v", cure)
	}
}

// damages return a damaged form of a line. certain says that the meaning is beyond doubt.
var damages = []func(r *rand.Rand, key, value string) (line string, certain bool){
	func(r *rand.Rand, key, value string) (string, bool) {
		return key + ": " + value + oneOf(r, "  # why", "\t#why", " # why: it's {so}", " // why"), true
	},
	func(r *rand.Rand, key, value string) (string, bool) {
		quote := oneOf(r, `"`, `'`)
		return key + ": " + quote + value + quote + oneOf(r, "", " # why"), true
	},
	func(r *rand.Rand, key, value string) (string, bool) {
		return key + ": " + value + oneOf(r, ";", ","), true
	},
	func(_ *rand.Rand, key, value string) (string, bool) { return strings.ToUpper(key) + ": " + value, true },
	func(r *rand.Rand, key, value string) (string, bool) { return misspell(r, key) + ": " + value, false },
	func(r *rand.Rand, key, value string) (string, bool) {
		return misspell(r, key) + ": " + value + " # why", false
	},
	func(r *rand.Rand, key, value string) (string, bool) {
		switch key {
		case "secauth":
			return key + ": " + oneOf(r, "On", "yes", "true", "1", "enabled", "onn"), true
		case "wait_for_all":
			return key + ": " + oneOf(r, "yes", "on", "True"), true
		case "token":
			return key + ": " + value + oneOf(r, "ms", " ms"), true
		case "crypto_cipher", "crypto_hash", "link_mode", "transport", "provider":
			return key + ": " + oneOf(r, misspell(r, value), strings.ToUpper(value)), false
		}
		return key + ": " + value, true
	},
}

func oneOf(r *rand.Rand, words ...string) string { return words[r.IntN(len(words))] }

func misspell(r *rand.Rand, word string) string {
	i := r.IntN(len(word) - 1)
	return word[:i] + oneOf(r, "", word[i:i+1]+word[i:i+1]) + word[i+1:]
}

// keyLines returns the lines of a file that are no comments, without its config_version.
func keyLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "config_version") {
			lines = append(lines, line)
		}
	}
	return lines
}

// TestFixLosesNoSetting damages good files. After the correction each line is what its author meant, or as it was.
func TestFixLosesNoSetting(t *testing.T) {
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 1))
		totem := oneOf(r, "secauth: on", "crypto_cipher: aes256\n  crypto_hash: sha512", "secauth: on\n  crypto_cipher: aes192") +
			oneOf(r, "", "\n  token: 5000", "\n  transport: knet\n  token: 4000\n  token_coefficient: 125")
		good := strings.NewReplacer(
			"secauth: on", totem,
			"linknumber: 1", "linknumber: 1\n    knet_link_priority: 9",
			"corosync_votequorum", "corosync_votequorum"+oneOf(r, "", "\n  wait_for_all: 1"),
		).Replace(string(world{sites: []int{3}, links: 2}.conf()))

		lines, certain := strings.Split(good, "\n"), true
		places := r.Perm(len(lines))
		encrypts := func(l string) bool { return strings.Contains(l, "secauth") || strings.Contains(l, "crypto") }
		for _, i := range append(places[:r.IntN(6)], slices.IndexFunc(lines, encrypts)) {
			if key, value, ok := strings.Cut(strings.TrimSpace(lines[i]), ": "); ok && key != "config_version" && strings.Contains(good, lines[i]+"\n") {
				line, sure := damages[r.IntN(len(damages))](r, key, value)
				lines[i], certain = "  "+line, certain && sure
			}
		}
		damaged := strings.Join(lines, "\n")

		f, fixed := Lint("c", []byte(damaged), lint.Input{}), damaged
		if f.Cure != nil {
			fixed = string(f.Cure.After)
		}

		if fault := lostSetting(keyLines(good), keyLines(damaged), keyLines(fixed), certain && f.Answer != Good); fault != "" {
			t.Errorf("seed %d: %s", seed, fault)
		}
		if strings.Count(fixed, "why") != strings.Count(damaged, "why") {
			t.Errorf("seed %d: a comment is lost", seed)
		}
	}
}

// lostSetting compares the lines of a corrected file with the good and the damaged ones.
func lostSetting(good, damaged, fixed []string, mustBeGood bool) string {
	if len(fixed) != len(good) {
		return fmt.Sprintf("%d lines become %d", len(good), len(fixed))
	}

	for i, line := range fixed {
		asItWas := strings.HasPrefix(damaged[i], line) && !mustBeGood // It may have lost its comment.
		if line != good[i] && !asItWas {
			return fmt.Sprintf("%q, written as %q, becomes %q", good[i], damaged[i], line)
		}
	}

	return ""
}
