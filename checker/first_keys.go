package checker

import (
	"bytes"
	"encoding/json"
)

// This file keeps the keys that only the first release had in the JSON form of a Report.

// MarshalJSON writes ResetCost also under its first name, toll, which scripts still read.
func (o Outcome) MarshalJSON() ([]byte, error) {
	type fields Outcome // without this method

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // the caller's encoder decides that

	err := encoder.Encode(struct {
		fields
		Toll *ResetCost `json:"toll,omitempty"`
	}{fields(o), o.ResetCost})
	return out.Bytes(), err
}
