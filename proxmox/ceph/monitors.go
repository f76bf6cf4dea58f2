package ceph

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// quorumDeadline is short, because ceph.conf can stand in for the answer.
const quorumDeadline = 5 * time.Second

// ReadQuorum asks Ceph about its monitors. conf is the path of ceph.conf.
func ReadQuorum(ctx context.Context, runner ctl.Runner, conf string) (proxmox.CephQuorum, error) {
	ctx, cancel := context.WithTimeout(ctx, quorumDeadline)
	defer cancel()

	text, err := client{runner, conf}.run(ctx, "quorum_status")
	if errors.Is(err, context.DeadlineExceeded) {
		return proxmox.CephQuorum{}, fmt.Errorf("no answer within %v, as when its monitors have no quorum", quorumDeadline)
	}
	if err != nil {
		return proxmox.CephQuorum{}, err
	}

	return parseQuorum(text)
}

func parseQuorum(text []byte) (proxmox.CephQuorum, error) {
	var status struct {
		Members []string `json:"quorum_names"`
		Map     struct {
			Stretch    bool   `json:"stretch_mode"`
			TieBreaker string `json:"tiebreaker_mon"`
			Monitors   []struct {
				Name     string `json:"name"`
				Addr     string `json:"public_addr"`
				Location string `json:"crush_location"`
			} `json:"mons"`
		} `json:"monmap"`
	}
	if err := json.Unmarshal(text, &status); err != nil {
		return proxmox.CephQuorum{}, fmt.Errorf("the output of 'ceph quorum_status': %w", err)
	}

	q := proxmox.CephQuorum{Members: status.Members}
	if status.Map.Stretch {
		q.TieBreaker = status.Map.TieBreaker
	}
	for _, m := range status.Map.Monitors {
		q.Monitors = append(q.Monitors, proxmox.CephMonitor{Name: m.Name, Address: cmp.Or(proxmox.CephHosts(m.Addr)...)})
		q.Locations = append(q.Locations, m.Location)
	}

	nameless := func(m proxmox.CephMonitor) bool { return strings.TrimSpace(m.Name) == "" }
	if len(q.Monitors) == 0 || len(q.Members) == 0 || slices.ContainsFunc(q.Monitors, nameless) {
		return proxmox.CephQuorum{}, errors.New("the output of 'ceph quorum_status' does not name the monitors")
	}

	return q, nil
}
