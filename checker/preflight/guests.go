package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// placement returns what decides where guests go, as far as Corosync's membership agrees. It is nil if that is unknown.
func (s *State) placement() *placement.Cluster {
	c, _ := PlacementOf(s.report, s.nameList(s.cluster.Present.Absent))

	return c
}

func (s *State) nameList(ids []uint32) (names []string) {
	for _, id := range ids {
		names = append(names, s.cluster.Name(id))
	}

	return names
}

// stoppingMembers returns the names of the stopping nodes that are still members.
func (s *State) stoppingMembers(action whatif.Action) []string {
	return s.nameList(without(action.Stop, s.cluster.Present.Absent))
}

// prospects is what happens to some guests.
type prospects []placement.Prospect

// prospects returns what happens to the guests of the stopping nodes; nil if that is unknown.
func (s *State) prospects(action whatif.Action) prospects {
	c := s.placement()
	if c == nil || len(action.Stop) == 0 {
		return nil
	}

	return c.Stop(s.stoppingMembers(action))
}

func (all prospects) where(matches func(placement.Prospect) bool) prospects {
	return slices.DeleteFunc(slices.Clone(all), func(p placement.Prospect) bool { return !matches(p) })
}

// inMaintenance returns the guests with this fate in maintenance.
func (all prospects) inMaintenance(fate placement.Fate) prospects {
	return all.where(func(p placement.Prospect) bool { return p.Maintenance == fate })
}

func (all prospects) because(reasons ...placement.Reason) prospects {
	return all.where(func(p placement.Prospect) bool { return slices.Contains(reasons, p.Reason) })
}

// String returns "vm:100 and ct:101", or "vm:100, vm:101 and 7 more".
func (all prospects) String() string {
	named := guests{count: len(all)}
	for _, p := range all {
		named.names = append(named.names, p.ID)
	}

	return named.String()
}

// explained lists the guests with their obstacles.
func (all prospects) explained() string {
	var moves []placement.Move
	for _, p := range all {
		moves = append(moves, placement.Move{ID: p.ID, Obstacle: p.Obstacle})
	}

	return Obstacles(moves)
}

// checkGuests says where the guests of the stopping nodes can go, and what a reboot would do to them now.
func (s *State) checkGuests(action whatif.Action, all prospects) []Check {
	if s.placement() == nil {
		return []Check{s.checkUnplacedGuests(action)}
	}

	if unread := s.awaited(action, all); unread != "" {
		return []Check{{"guests", Condition, sentence(unread)}}
	}
	if foreign := s.onForeignStorage(all); len(foreign) > 0 {
		const text = "It is unknown whether %v can be migrated: storage.cfg lacks a storage, or the agent does not know that kind of storage. " +
			"Move the guests before the shutdown."
		return []Check{{"guests", Condition, fmt.Sprintf(text, foreign)}}
	}

	stopping := s.stoppingMembers(action)
	own := all.where(func(p placement.Prospect) bool { return p.Reason != placement.Arriving })

	return []Check{s.checkMoves(own, stopping), s.checkReboot(all, stopping)}
}

// checkMoves says which guests can leave, and how.
func (s *State) checkMoves(all prospects, stopping []string) Check {
	if len(all) == 0 {
		return Check{}
	}

	sentences := []string{fmt.Sprintf("%s %s on %s.", format.Count(len(all), "guest"), format.Plural(len(all), "is", "are"), format.Few(stopping))}

	var moves []string
	if live := all.inMaintenance(placement.Live); len(live) > 0 {
		moves = append(moves, fmt.Sprintf("%d live", len(live)))
	}
	if restarts := all.inMaintenance(placement.Restart); len(restarts) > 0 {
		moves = append(moves, fmt.Sprintf("%d with a restart", len(restarts)))
	}
	if len(moves) > 0 {
		sentences = append(sentences, "In maintenance mode, HA will migrate "+format.List(moves)+".")
	}

	if free := all.where(func(p placement.Prospect) bool { return p.ByHand != nil && p.ByHand.To != "" }); len(free) > 0 {
		sentences = append(sentences, fmt.Sprintf("HA does not manage %v.", free))
	}

	troubles := troublesOf(all, s.placement().Disarm)
	sentences = append(sentences, troubles...)

	if risky := all.where(func(p placement.Prospect) bool { return p.Risky }); len(risky) > 0 {
		sentences = append(sentences, fmt.Sprintf("After a node is fenced, HA may choose a node on which %v cannot start.", risky))
	}

	restarted := all.where(func(p placement.Prospect) bool { return p.Remedy.Action == placement.Stop && len(p.Targets) > 0 })
	if len(restarted) > 0 && s.placement().RebalanceOnStart {
		const text = "Afterwards, HA may start %v on an unsuitable node (ha-rebalance-on-start). Add a strict HA rule first."
		sentences = append(sentences, fmt.Sprintf(text, restarted))
	}

	if len(troubles) > 0 && !s.IgnoreGuests {
		return Check{"guests", Condition, strings.Join(sentences, " ")}
	}

	return Check{"guests", Note, strings.Join(sentences, " ")}
}

// troublesOf returns a sentence for each kind of guest that cannot simply leave its node.
func troublesOf(all prospects, disarm placement.DisarmMode) (sentences []string) {
	say := func(some prospects, format string, args ...any) {
		if len(some) > 0 {
			sentences = append(sentences, fmt.Sprintf(format, args...))
		}
	}

	blocking := all.inMaintenance(placement.Blocks)
	say(blocking, "HA cannot move %s.", blocking.explained())

	unsure := all.inMaintenance(placement.Unknown)
	say(unsure, "HA may fail to move %s.", unsure.explained())

	copied := all.where(func(p placement.Prospect) bool { return p.Maintenance.Moves() && p.Tie != "" })
	say(copied, "HA must copy the local disks of %v.", copied)

	straying := all.where(func(p placement.Prospect) bool { return p.Strays })
	say(straying, "HA may move %v to a node without a replica, which breaks the replication.", straying)

	tied := all.where(func(p placement.Prospect) bool { return p.ByHand != nil && p.ByHand.To == "" })
	say(tied, "%s cannot migrate: %s.", format.Count(len(tied), "guest"), tied.explained())

	alone := all.inMaintenance("")
	frozen := alone.because(placement.Restarting)
	say(frozen, "HA has frozen %v, as it does while it restarts after an update. Run this check again.", frozen)

	failed := alone.because(placement.InError)
	say(failed, "HA will not move %v out of the error state.", failed)

	disarmed := alone.because(placement.Disarmed)
	if disarm == placement.Ignore {
		say(disarmed, "HA is disarmed, and will not move %v until you run '%s'.", disarmed, proxmox.ArmHA)
	} else {
		say(disarmed, "HA is disarmed, and will neither move nor shut down %v until you run '%s'.", disarmed, proxmox.ArmHA)
	}

	return sentences
}

// checkReboot says what a reboot would do now to the guests. One that may hang is a condition in any case.
func (s *State) checkReboot(all prospects, stopping []string) Check {
	c := s.placement()
	cause := "shutdown_policy=" + string(c.Policy)
	switch i := slices.IndexFunc(stopping, func(name string) bool { return c.Node(name).Maintenance }); {
	case c.Disarm != "":
		cause = "HA is disarmed"
	case i >= 0:
		cause = stopping[i] + " is in maintenance"
	}

	blocking := all.where(func(p placement.Prospect) bool { return p.Reboot == placement.Blocks })
	unsure := all.where(func(p placement.Prospect) bool { return p.Reboot == placement.Unknown })
	moving := unsure.because(placement.Moving, placement.Arriving)
	stopped := all.where(func(p placement.Prospect) bool { return p.Reboot == placement.Stopped })

	switch stalled := unsure.because(placement.Stalled); {
	case len(stalled) > 0:
		return Check{"reboot", Condition, fmt.Sprintf("A shutdown may wait indefinitely for %v. Repair HA first: see 'quorumwatch status'.", stalled)}
	case len(blocking) > 0:
		return Check{"reboot", Condition, fmt.Sprintf("A shutdown would wait indefinitely for %v (%s). The command after 'Next:' prevents that.", blocking, cause)}
	case len(unsure) > len(moving):
		return Check{"reboot", Condition, fmt.Sprintf("A shutdown may wait indefinitely for %v (%s). The command after 'Next:' prevents that.", unsure, cause)}
	case len(moving) > 0:
		return Check{"reboot", Condition, fmt.Sprintf("HA is moving %v. Wait until it has finished, or the shutdown may hang.", moving)}
	case len(stopped) > 0:
		text := fmt.Sprintf("A reboot now would stop %v.", stopped)
		if len(stopped.inMaintenance("")) < len(stopped) {
			text = fmt.Sprintf("A reboot now would stop %v. Without maintenance mode, HA guests are stopped too (%s).", stopped, cause)
		}
		if s.IgnoreGuests {
			return Check{"reboot", Note, text}
		}

		return Check{"reboot", Condition, text}
	case len(all) == 0:
		return Check{}
	}

	return Check{"reboot", Note, fmt.Sprintf("A shutdown will first wait until HA has moved its guests (%s).", cause)}
}

// isArmed reports whether one of some nodes is armed.
func (s *State) isArmed(nodes []uint32) bool {
	return slices.ContainsFunc(nodes, func(id uint32) bool { return s.stakes[id].Armed == checker.Yes })
}
