package hub

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

const linkHolders = "anyone with a link"

// describeAudience says who can open a report, or the reports of a key.
func describeAudience(audience string, linked bool) string {
	switch {
	case audience == store.Public:
		return "everybody"
	case audience == store.ByLink, audience == store.Private && linked:
		return linkHolders
	case audience == store.Private:
		return "private"
	case linked:
		return "group " + audience + ", and " + linkHolders
	}
	return "group " + audience
}

// choice is an option of a selector.
type choice struct {
	Value, Label string
	Selected     bool
}

// audienceChoices returns the audiences for a member of some groups. The present one is always among them.
func audienceChoices(groups []string, present string, linked bool) []choice {
	audiences := slices.Concat([]string{store.Private}, groups, []string{store.Public})
	if !slices.Contains(audiences, present) {
		audiences = slices.Insert(audiences, 1, present)
	}

	var choices []choice
	for _, audience := range audiences {
		label := describeAudience(audience, linked)
		switch {
		case audience == store.Public:
			label += ", without an account"
		case audience == store.Private && linked:
			label = "me, and " + label
		case audience == store.Private:
			label = "only me"
		}
		choices = append(choices, choice{audience, label, audience == present})
	}
	return choices
}
