package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// WithoutGuestNames returns a copy of the Report that names no guest. It keeps their numbers and ids. The Report may be nil.
func (r *Report) WithoutGuestNames() *Report {
	if r == nil {
		return nil
	}

	out := *r
	for _, list := range []*[]Incident{&out.Incidents, &out.Noted, &out.Past, &out.Lasting} {
		*list = slices.Clone(*list)
		for k, i := range *list {
			(*list)[k] = WithoutGuestNames(i)
		}
	}

	if r.Outage != nil {
		out.Outage = new(*r.Outage)
		out.Outage.Fences = slices.Clone(r.Outage.Fences)
		for k, fence := range out.Outage.Fences {
			out.Outage.Fences[k] = resetWithoutGuestNames(fence)
		}
	}
	if o := r.Outcome; o != nil && o.ResetCost != nil {
		out.Outcome = new(*o)
		out.Outcome.ResetCost = new(*o.ResetCost)
		out.Outcome.ResetCost.Names = nil
	}
	if r.HA != nil && r.HA.Placement != nil {
		out.HA = new(*r.HA)
		out.HA.Placement = new(*r.HA.Placement)
		out.HA.Placement.Demands = slices.Clone(r.HA.Placement.Demands)
		for k := range out.HA.Placement.Demands {
			out.HA.Placement.Demands[k].Name = ""
		}
	}
	return &out
}

// WithoutGuestNames returns a copy of an incident that names no guest.
func WithoutGuestNames(i Incident) Incident {
	i.Timeline = incident.WithoutGuests(i.Timeline)
	i.Resets = slices.Clone(i.Resets)

	for k := range i.Resets {
		i.Resets[k] = resetWithoutGuestNames(i.Resets[k])
	}
	return i
}

func resetWithoutGuestNames(r outage.Reset) outage.Reset {
	r.Names, r.Down = nil, slices.Clone(r.Down)
	for k := range r.Down {
		r.Down[k].Name = ""
	}
	for _, list := range []*[]outage.Restart{&r.Restarted, &r.Again} {
		*list = slices.Clone(*list)
		for k := range *list {
			(*list)[k].Guest = outage.Unnamed
		}
	}
	return r
}
