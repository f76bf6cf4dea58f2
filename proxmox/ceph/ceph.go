// Package ceph asks Ceph whether nodes may stop. It only runs commands that read.
package ceph

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// deadline limits all commands of one question together. Without a quorum of monitors, ceph waits for minutes.
const deadline = 10 * time.Second

// The exit statuses with which ok-to-stop refuses: EBUSY, and EAGAIN while the state of a placement group is unknown
// (mgr/DaemonServer.cc).
const (
	busy     = 16
	tryAgain = 11
)

// OkToStop asks Ceph whether the monitors and OSDs of the stopping nodes may stop at once, and words the answer. conf is
// the path of ceph.conf, and all are the cluster's nodes. The answer is Unknown if Ceph cannot be asked, or if its host
// names do not fit these names.
func OkToStop(ctx context.Context, runner ctl.Runner, conf string, stopping, all []string) (proxmox.Tri, string) {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()

	c := client{runner, conf}
	var allowed []string
	namesMatch := false
	stranger := ""
	stopped := map[string][]daemon{}

	for _, kind := range []string{"mon", "osd"} {
		daemons, err := c.daemons(ctx, kind)
		if err != nil {
			return unanswered(kind, err)
		}

		namesMatch = namesMatch || len(idsOn(daemons, all)) > 0
		if kind == "osd" {
			stranger = otherHost(daemons, all)
		}

		ids := idsOn(daemons, stopping)
		if len(ids) == 0 {
			continue
		}

		switch refusal, err := c.okToStop(ctx, kind, ids); {
		case err != nil:
			return unanswered(kind, err)
		case refusal != nil:
			return proxmox.No, "Ceph refuses: " + refusal.message
		}

		stopped[kind] = on(daemons, stopping)
		allowed = append(allowed, kind+" "+strings.Join(ids, " "))
	}

	switch {
	case !namesMatch:
		return proxmox.Unknown, "Ceph's host names match no node of corosync.conf, so its daemons there are unknown."
	case stranger != "":
		return proxmox.Unknown, "Ceph has OSDs on " + stranger + ", which corosync.conf does not name. Check that they stay up."
	}

	if condition := cmp.Or(c.fileSystems(ctx, stopping), c.stretchMode(ctx, stopped["mon"], stopped["osd"])); condition != "" {
		return proxmox.Unknown, condition
	}

	text := "Ceph has no monitor and no OSD there."
	if len(allowed) > 0 {
		text = "Ceph's ok-to-stop allows " + strings.Join(allowed, " and ") + "."
	}
	if len(stopped["osd"]) > 0 {
		text += " Run 'ceph osd set noout' first, or a long stop will start a recovery. Unset it afterwards."
	}

	return proxmox.Yes, text + c.managers(ctx, stopping)
}

// NeedsNoout reports whether the stopping nodes have OSDs, and the flag noout is known not to be set. A flag that somebody
// else has set is theirs to unset.
func NeedsNoout(ctx context.Context, runner ctl.Runner, conf string, stopping []string) bool {
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()

	c := client{runner, conf}
	if daemons, err := c.daemons(ctx, "osd"); err != nil || len(on(daemons, stopping)) == 0 {
		return false
	}

	var osdMap struct{ Flags *string }
	text, err := c.run(ctx, "osd", "dump")
	if err != nil || json.Unmarshal(text, &osdMap) != nil || osdMap.Flags == nil {
		return false
	}

	return !slices.Contains(strings.Split(*osdMap.Flags, ","), "noout")
}

// okToStop asks whether some daemons may stop. It returns neither a refusal nor an error if they may.
func (c client) okToStop(ctx context.Context, kind string, ids []string) (refusal *failure, err error) {
	_, err = c.run(ctx, append([]string{kind, "ok-to-stop"}, ids...)...)
	if failed, ran := errors.AsType[*failure](err); ran && (failed.status == busy || failed.status == tryAgain) {
		return failed, nil
	}

	return nil, err
}

// unanswered words why Ceph said nothing about one kind of daemon.
func unanswered(kind string, err error) (proxmox.Tri, string) {
	if errors.Is(err, context.DeadlineExceeded) {
		return proxmox.Unknown, "Ceph did not answer in time about its " + kind + " daemons."
	}

	return proxmox.Unknown, fmt.Sprintf("Ceph gave no answer about its %s daemons: %v", kind, err)
}

type client struct {
	runner ctl.Runner
	conf   string
}

// failure is a command that ran, and did not succeed.
type failure struct {
	status  int
	message string
}

func (f *failure) Error() string { return fmt.Sprintf("%s (exit status %d)", f.message, f.status) }

func (c client) run(ctx context.Context, args ...string) ([]byte, error) {
	out, err := c.runner.Run(ctx, "ceph", append([]string{"--conf", c.conf, "--format", "json"}, args...)...)
	if err != nil {
		return nil, err
	}

	if out.Code != 0 {
		lines := strings.Split(strings.TrimSpace(out.Stderr), "\n")

		return nil, &failure{out.Code, lines[len(lines)-1]}
	}

	return out.Stdout, nil
}

// daemon is a monitor, an OSD, a manager or a metadata server. An OSD that has never started has no host.
type daemon struct {
	Name     string `json:"name"` // of all but an OSD
	ID       int    `json:"id"`   // of an OSD
	Hostname string `json:"hostname"`
}

// daemons returns all daemons of a kind.
func (c client) daemons(ctx context.Context, kind string) ([]daemon, error) {
	text, err := c.run(ctx, kind, "metadata")
	if err != nil {
		return nil, err
	}

	var daemons []daemon
	if err := json.Unmarshal(text, &daemons); err != nil {
		return nil, fmt.Errorf("the output of 'ceph %s metadata': %w", kind, err)
	}

	return daemons, nil
}

// on returns the daemons on some nodes. Proxmox VE names a monitor after its node.
func on(daemons []daemon, nodes []string) []daemon {
	isNode := func(host string) bool {
		same := func(node string) bool { return strings.EqualFold(shortName(node), shortName(host)) }

		return host != "" && slices.ContainsFunc(nodes, same)
	}

	return slices.DeleteFunc(slices.Clone(daemons), func(d daemon) bool { return !isNode(d.Hostname) && !isNode(d.Name) })
}

// idsOn returns the ids of the daemons on some nodes.
func idsOn(daemons []daemon, nodes []string) (ids []string) {
	for _, d := range on(daemons, nodes) {
		ids = append(ids, cmp.Or(d.Name, strconv.Itoa(d.ID)))
	}

	return ids
}

// otherHost returns the first host of a daemon that is none of the nodes; "" if there is none.
func otherHost(daemons []daemon, nodes []string) string {
	for _, d := range daemons {
		if d.Hostname != "" && len(idsOn([]daemon{d}, nodes)) == 0 {
			return d.Hostname
		}
	}

	return ""
}

// shortName returns a host's name without its domain.
func shortName(host string) string {
	name, _, _ := strings.Cut(host, ".")

	return name
}
