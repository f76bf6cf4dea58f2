package whatif

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// correct sets the Cure of a file with serious findings.
func (f *LintedFile) correct(text []byte, problems []corosync.Problem, host lint.Input) {
	repaired, repairs := corosync.Correct(text)
	if f.config == nil {
		f.name(repairs)
	}

	if len(repairs) > 0 {
		f.Cure = f.repair(text, repaired, repairs, host)
	} else {
		f.Cure = f.search(text, problems, nil, host)
	}
	if f.Cure == nil {
		return
	}
	f.Cure.Before = text

	// A file that Corosync refuses does not show what the cluster runs with.
	_, _, after := examine(f.Name, f.Cure.After, host)
	if after == nil {
		return
	}

	onProxmox, restart := host.Proxmox || lint.WrittenByProxmox(after), ""
	if f.Answer != Bad {
		restart = restartCaution(f.config, after, onProxmox)
	}
	if after.Crypto && (f.config == nil && touchesCrypto(repairs) || f.config != nil && !f.config.Crypto) {
		f.Cure.Caution = "this switches encryption on, if the cluster runs without it. Every node needs the same " + after.KeyFile +
			" first, or its Corosync does not start. Nodes with and without encryption cannot form a ring"
		restart = lint.RestartFor("crypto_cipher", onProxmox)
	}
	f.Cure.Caution = strings.Trim(f.Cure.Caution+". "+restart, ". ")
}

func touchesCrypto(repairs []corosync.Correction) bool {
	return slices.ContainsFunc(repairs, func(r corosync.Correction) bool {
		return r.Key == "totem.secauth" || strings.HasPrefix(r.Key, "totem.crypto_")
	})
}

// name adds findings for the lines behind the first one that Corosync cannot parse.
func (f *LintedFile) name(repairs []corosync.Correction) {
	const most = 200

	for _, r := range repairs {
		if len(f.Findings) < most && !slices.ContainsFunc(f.Findings, func(x finding.Finding) bool { return x.Line == r.Line }) {
			f.Findings = append(f.Findings, lint.Mistakes([]corosync.Problem{r.Problem}, true)...)
		}
	}
}

// repair returns the repairs of lines, followed by edits against what remains. These remove no repaired line. It returns
// nil if what the author meant is worse than what Corosync reads now.
func (f *LintedFile) repair(text, repaired []byte, repairs []corosync.Correction, host lint.Input) *Proposal {
	var keys, texts, set []string
	for _, r := range repairs {
		keys, set = append(keys, r.Key), append(set, strings.Fields(r.Cure)...)
		if !slices.Contains(texts, r.Text) {
			texts = append(texts, r.Text)
		}
	}

	next := LintedFile{Name: f.Name}
	var problems []corosync.Problem
	next.Findings, problems, next.config = examine(f.Name, repaired, host)

	p := &Proposal{After: corosync.RaiseVersion(repaired)}
	var hidden []finding.Finding
	if more := next.search(repaired, problems, keys, host); more != nil {
		p.After, texts, set = more.After, append(texts, more.Text), append(set, more.changes.Set...)
		hidden = next.Findings
	}

	left, _, _ := examine(f.Name, p.After, host)
	if len(left) > 0 && harmOf(&left[0]) > harmOf(&f.Findings[0]) { // The worst come first.
		return nil
	}

	f.reveal(hidden, text, repaired)
	p.Text = strings.Join(texts, "; ")
	p.add(weigh(f.Findings), weigh(left))

	// Flags need a file that can be parsed, and a key for each line.
	if f.config != nil && !slices.ContainsFunc(repairs, func(r corosync.Correction) bool { return r.Cure == "" }) {
		p.Change = Changes{Set: set}.String()
	}

	return p
}

// reveal adds the serious findings that show only once the lines are repaired, so that each edit of the Cure has its reason.
func (f *LintedFile) reveal(found []finding.Finding, text, repaired []byte) {
	for _, x := range found {
		listed := func(old finding.Finding) bool { return old.Code == x.Code && old.Subject == x.Subject }
		if x.Serious() && !slices.ContainsFunc(f.Findings, listed) {
			x.Line = originalLine(x.Line, text, repaired)
			f.Findings = append(f.Findings, x)
		}
	}
}

// originalLine returns the number that a line of the repaired file has in the original, or 0 if that is not certain.
// A repair can add lines, as when it moves a comment.
func originalLine(number int, text, repaired []byte) int {
	after := strings.Split(string(repaired), "\n")
	if number < 1 || number > len(after) {
		return 0
	}

	original := 0
	for i, line := range strings.Split(string(text), "\n") {
		if strings.TrimSpace(line) != strings.TrimSpace(after[number-1]) {
			continue
		}
		if original != 0 {
			return 0
		}
		original = i + 1
	}

	return original
}

// search returns the smallest edit that removes as many serious findings as possible, and none of the keys in keep; or nil.
func (f *LintedFile) search(text []byte, problems []corosync.Problem, keep []string, host lint.Input) *Proposal {
	if f.config == nil {
		return nil
	}

	// Each trial parses the file several times, so a huge file gets few.
	const budget = 512 << 10
	candidates := corrections(f.config, problems, keep...)
	candidates = candidates[:min(len(candidates), budget/max(len(text), 1))]

	proposals := search(candidates, weigh(f.Findings), func(x candidate) ([]WeakPoint, error) {
		out, err := f.edited(text, x.Set)
		found, _, _ := examine(f.Name, out, host)
		return weigh(found), err
	})
	if len(proposals) == 0 {
		return nil
	}

	best := slices.MaxFunc(proposals, func(a, b Proposal) int {
		return cmp.Or(cmp.Compare(len(a.Cures), len(b.Cures)), cmp.Compare(len(b.Change), len(a.Change)))
	})
	best.After, _ = f.edited(text, best.changes.Set) // It has succeeded before.

	return &best
}
