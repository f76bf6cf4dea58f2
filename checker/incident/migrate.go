package incident

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"slices"
	"strings"
)

// incidentJSON is the JSON form of an Incident. It adds the documented keys that follow from other fields.
type incidentJSON struct {
	*fields
	counts
	HAFault HAFault `json:"ha_fault,omitempty"`
}

// fields is an Incident without its methods.
type fields Incident

// MarshalJSONTo implements json.MarshalerTo.
func (i Incident) MarshalJSONTo(enc *jsontext.Encoder) error {
	return jsonv2.MarshalEncode(enc, incidentJSON{(*fields)(&i), i.counts(), i.Traits().HAFault})
}

// UnmarshalJSON reads an incident that any release has stored. It adds the fields that are missing, and removes nothing.
func (i *Incident) UnmarshalJSON(text []byte) error {
	read := incidentJSON{fields: (*fields)(i)}
	if err := json.Unmarshal(text, &read); err != nil {
		return err
	}

	i.lastCounts = read.counts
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

// UnmarshalJSON reads a State that any release has stored.
func (s *State) UnmarshalJSON(text []byte) error {
	type state State // without this method
	read := struct {
		*state
		Lasting []Incident
	}{state: (*state)(s)}

	err := json.Unmarshal(text, &read)
	s.Open, s.Past = OnePerFault(s.Open, read.Lasting, s.Past)

	return err
}

// OnePerFault returns the open and the past incidents with one record for each fault. Up to release 0.7, a fault that had
// outlasted an alert had one in each list.
func OnePerFault(incidents, lasting, ended []Incident) (open, past []Incident) {
	if len(lasting) == 0 {
		return incidents, ended
	}

	open, past = slices.Clone(incidents), slices.Clone(ended)
	for _, fault := range lasting {
		same := func(i Incident) bool { return i.Period.Opened.Equal(fault.Period.Opened) && i.HasKey(fault.Key) }
		past = slices.DeleteFunc(past, same)

		if k := slices.IndexFunc(open, same); k >= 0 && open[k].shown() {
			open[k].includeEarlier(&fault)
			open[k].Resets, open[k].Split = slices.Concat(fault.Resets, open[k].Resets), cmp.Or(fault.Split, open[k].Split)
		} else {
			fault.Severity = OK
			past = append(past, fault)
		}
	}
	newestFirst(past)

	return open, past
}
