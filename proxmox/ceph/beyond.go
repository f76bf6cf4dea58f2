package ceph

import (
	"context"
	"encoding/json"
	"slices"
)

// This file asks what ok-to-stop of monitors and OSDs leaves out.

// fileSystems returns a condition if CephFS may pause without the metadata servers of some nodes, and otherwise "".
func (c client) fileSystems(ctx context.Context, stopping []string) string {
	servers, err := c.daemons(ctx, "mds")

	var refusal *failure
	if ids := idsOn(servers, stopping); len(ids) > 0 {
		refusal, err = c.okToStop(ctx, "mds", ids)
	}

	switch {
	case err != nil:
		_, text := unanswered("mds", err)
		return text
	case refusal != nil:
		return "CephFS may pause without the metadata servers there: " + refusal.message
	}

	return ""
}

// managers returns a remark if no manager remains, and otherwise "". Guests need none, so a failure is no condition.
func (c client) managers(ctx context.Context, stopping []string) string {
	all, err := c.daemons(ctx, "mgr")
	if err != nil || len(all) == 0 || len(on(all, stopping)) < len(all) {
		return ""
	}

	return " No Ceph manager will remain, so Ceph cannot answer for other nodes in the meantime."
}

// stretchMode returns a condition if the OSDs of a site may stop while one of its monitors stays, and otherwise "". In
// stretch mode the other site goes on alone only when both are gone, and ok-to-stop does not know that.
func (c client) stretchMode(ctx context.Context, monitors, osds []daemon) string {
	if !slices.ContainsFunc(osds, func(d daemon) bool { return d.Hostname != osds[0].Hostname }) {
		return ""
	}

	var status struct {
		Map struct {
			Stretch  bool `json:"stretch_mode"`
			Monitors []struct {
				Name     string `json:"name"`
				Location string `json:"crush_location"`
			} `json:"mons"`
		} `json:"monmap"`
	}

	text, err := c.run(ctx, "quorum_status")
	if err == nil {
		err = json.Unmarshal(text, &status)
	}
	if err != nil {
		_, text := unanswered("mon", err)
		return text
	}

	var leaving, staying []string
	for _, m := range status.Map.Monitors {
		if slices.ContainsFunc(monitors, func(d daemon) bool { return d.Name == m.Name }) {
			leaving = append(leaving, m.Location)
		} else {
			staying = append(staying, m.Location)
		}
	}

	wholeSites := len(leaving) > 0 && !slices.ContainsFunc(leaving, func(site string) bool { return slices.Contains(staying, site) })
	if !status.Map.Stretch || wholeSites {
		return ""
	}

	return "In stretch mode, Ceph blocks I/O if all OSDs of a site stop while a monitor keeps running there. Check that some OSDs stay up at that site."
}
