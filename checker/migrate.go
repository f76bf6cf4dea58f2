package checker

import "encoding/json"

// UnmarshalJSON reads a status that any release has stored. It adds the fields that are missing, as that of an Incident does.
func (s *ClusterStatus) UnmarshalJSON(text []byte) error {
	type standing ClusterStatus // without this method
	if err := json.Unmarshal(text, (*standing)(s)); err != nil {
		return err
	}

	if s.Headline.IsZero() {
		s.Headline = s.Reason
	}
	if s.Diagnosis == "" && s.State == Safe {
		s.Diagnosis = DiagnosisSafe
	}

	return nil
}
