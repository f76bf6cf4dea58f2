package incident

import (
	"encoding/json"
	"strings"
)

// UnmarshalJSON reads an incident that any release has stored. It adds the fields that are missing, and removes nothing.
func (i *Incident) UnmarshalJSON(text []byte) error {
	type incident Incident // without this method
	if err := json.Unmarshal(text, (*incident)(i)); err != nil {
		return err
	}

	if i.Kind == "" {
		i.Kind = i.Traits().Kind
	}
	if i.Fault.Text.IsZero() {
		i.Fault.Text = i.Title
	}

	// Up to release 0.3, only a colon marked what must not be shown to everybody: a typed reason, and names of guests.
	if i.MutedBy == "" {
		i.MutedBy, _, _ = strings.Cut(i.Muted, ": ")
	}
	for k := range i.Timeline {
		e := &i.Timeline[k]
		before, _, named := strings.Cut(e.What, ": ")
		if e.Kind == "" && named && (strings.HasSuffix(before, " went down") || strings.HasSuffix(before, " elsewhere")) {
			e.Anonymous = before
		}
	}

	return nil
}
