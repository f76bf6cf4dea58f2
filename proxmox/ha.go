package proxmox

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// HA is the state of the HA stack according to its own files. Times are by the clock of the node that wrote them.
type HA struct {
	State    HAState
	Master   string    // the node whose CRM is or last was the manager; "": there was none yet
	CRMStamp time.Time // when the manager last wrote its status, which it does every 10 s
	LRMs     []LRM     // ascending by Node

	ManagerLock time.Time // last renewal of the manager's lock; zero if nobody holds it, or without root privileges
}

// Values of LRM.State and LRM.Mode. The first two occur in both.
const (
	LRMActive      = "active"
	LRMMaintenance = "maintenance"

	lrmLostLock = "lost_agent_lock"
	lrmWaiting  = "wait_for_agent_lock"

	LRMRestart  = "restart"
	LRMShutdown = "shutdown"
	LRMReboot   = "reboot"
)

// HAState is the state of fencing in the cluster.
type HAState string

// The states of HA.
const (
	HAUnknown   HAState = ""
	HAStandby   HAState = "standby"   // no LRM holds its watchdog
	HAArmed     HAState = "armed"     // at least one node resets when it loses quorum
	HADisarming HAState = "disarming" // disarming was requested and is not complete
	HADisarmed  HAState = "disarmed"  // no node is fenced and no service recovered until HA is armed again
)

// LRM is the status that a node's local resource manager last wrote. Writing requires quorum.
type LRM struct {
	Node   string
	State  string    // wait_for_agent_lock, active, lost_agent_lock, maintenance; "" if unknown
	Mode   string    // active, shutdown, restart (also for a reboot), maintenance, disarm; "" if unknown
	Stamp  time.Time // when it wrote this; zero if unknown
	Lock   time.Time // last renewal of its agent lock, in whole seconds; zero if it holds none, or on a node without root privileges
	Active int       // services on the node that are Countable

	Unlocked bool // its agent lock was looked for, and does not exist
}

// Service is one HA service.
type Service struct {
	SID    string // such as "vm:100"
	Node   string
	Target string // destination of a migration
	State  string // the manager's state: started, stopped, freeze, fence, recovery, error, ...
}

// Age returns the age of a timestamp, and whether its writer is alive. now is by the writer's clock.
func Age(now, stamp time.Time) (time.Duration, Tri) {
	if stamp.IsZero() {
		return 0, Unknown
	}
	age := now.Sub(stamp)
	switch {
	case age < -futureStamp:
		return age, Unknown
	case age > staleStamp:
		return age, No
	}
	return age, Yes
}

// LRM returns the LRM of a node.
func (h *HA) LRM(node string) (LRM, bool) {
	i := slices.IndexFunc(h.LRMs, func(l LRM) bool { return l.Node == node })
	if i < 0 {
		return LRM{}, false
	}
	return h.LRMs[i], true
}

// InMaintenance reports whether an LRM is in maintenance, or is entering it.
func (l LRM) InMaintenance() bool { return l.State == LRMMaintenance || l.Mode == LRMMaintenance }

// HoldsWatchdog reports whether an LRM in this state has its watchdog open (HA/LRM.pm). In maintenance it keeps the watchdog open until the
// last service has left.
func (l LRM) HoldsWatchdog() Tri {
	if l.ending() {
		return l.holdsWhileEnding()
	}

	switch l.State {
	case LRMActive, lrmLostLock:
		return Yes
	case LRMMaintenance:
		return TriOf(l.Active > 0)
	case lrmWaiting:
		return No
	}
	return Unknown
}

// ending reports whether an active LRM was told to stop: alone, or with its node. That is the last status it writes.
func (l LRM) ending() bool {
	return l.State == LRMActive && (l.Mode == LRMRestart || l.Mode == LRMShutdown)
}

// holdsWhileEnding reports whether an LRM that was told to stop has not done so yet. It closes its watchdog and releases
// its lock together; for a restart, that is as soon as its services are frozen (HA/LRM.pm work).
func (l LRM) holdsWhileEnding() Tri {
	switch {
	case l.Unlocked || l.lockTaken():
		return No
	case !l.Lock.IsZero():
		return Yes
	case l.Mode == LRMRestart:
		return TriOf(l.Active > 0)
	}
	return Unknown
}

// lockTaken reports whether the time of the lock is that of the manager, which takes it to recover the node's services.
// The LRM writes its status after each renewal. The manager gets the lock when it has expired, or was released.
func (l LRM) lockTaken() bool {
	limit := LockLifetime - 2*LRMRound
	if l.ending() {
		limit = WatchdogTimeout - LRMRound
	}
	return !l.Stamp.IsZero() && l.Lock.Sub(l.Stamp) > limit
}

// written returns the time of the newest status.
func (h *HA) written() time.Time {
	newest := h.CRMStamp
	for _, l := range h.LRMs {
		if l.Stamp.After(newest) {
			newest = l.Stamp
		}
	}
	return newest
}

// Countable reports whether a service keeps its node's watchdog open and is recovered elsewhere (HA/Tools.pm count_active_services).
func (v Service) Countable() bool {
	switch v.State {
	case "", "stopped", "freeze", "error", "request_start", "ignored":
		return false
	}
	return true
}

// Fenced reports whether the manager waits for the lock of the service's node, or looks for another node.
func (v Service) Fenced() bool { return v.State == "fence" || v.State == "recovery" }

// fencing derives the state of HA from the LRMs. The API's own "standby" is wrong without quorum.
func (h *HA) fencing() HAState {
	state := HAStandby
	for _, l := range h.LRMs {
		switch l.HoldsWatchdog() {
		case Yes:
			return HAArmed
		case Unknown:
			state = HAUnknown
		}
	}
	return state
}

// HAStatus is the content of manager_status and of the nodes' lrm_status.
type HAStatus struct {
	HA       HA
	Services []Service
	Nodes    map[string]string // the CRM's state of each node
	Starting []string          // the services that are to run, and do not yet (HA/Tools.pm get_verbose_service_state)
}

// ParseManager parses /etc/pve/ha/manager_status (HA/Manager.pm flush_master_status), which is empty in a cluster that never used HA.
// WithLRMs completes the result.
func ParseManager(data []byte) (HAStatus, error) {
	var m struct {
		Master    Text            `json:"master_node"`
		Timestamp Int             `json:"timestamp"`
		Nodes     map[string]Text `json:"node_status"`
		Services  map[string]struct {
			Node, Target, State Text
			Running             Bool
		} `json:"service_status"`
		Disarm *struct{ State Text }
	}
	if len(data) > 0 {
		if err := json.Unmarshal(data, &m); err != nil {
			return HAStatus{}, err
		}
	}
	s := HAStatus{HA: HA{Master: string(m.Master), CRMStamp: m.Timestamp.Time()}, Nodes: map[string]string{}}
	for name, state := range m.Nodes {
		s.Nodes[name] = string(state)
	}
	for sid, v := range m.Services {
		s.Services = append(s.Services, Service{SID: sid, Node: string(v.Node), Target: string(v.Target), State: string(v.State)})
		if v.State == "started" && v.Running.Tri != Yes {
			s.Starting = append(s.Starting, sid)
		}
	}
	slices.Sort(s.Starting)
	slices.SortFunc(s.Services, func(a, b Service) int { return cmp.Compare(a.SID, b.SID) })
	switch {
	case m.Disarm != nil && m.Disarm.State == "disarmed":
		s.HA.State = HADisarmed
	case m.Disarm != nil:
		s.HA.State = HADisarming
	}
	return s, nil
}

// WithLRMs returns s with the nodes' LRMs. files contains /etc/pve/nodes/NODE/lrm_status by node (HA/LRM.pm update_lrm_status); an
// LRM without a valid file is unknown.
func (s HAStatus) WithLRMs(files map[string][]byte) HAStatus {
	active := map[string]int{}
	for _, v := range s.Services {
		if v.Countable() {
			active[v.Node]++
			if v.Target != v.Node { // a service that moves counts on both nodes
				active[v.Target]++
			}
		}
	}
	nodes := slices.AppendSeq(slices.Collect(maps.Keys(s.Nodes)), maps.Keys(files))
	slices.Sort(nodes)
	s.HA.LRMs = nil
	for _, node := range slices.Compact(nodes) {
		l := LRM{Node: node, Active: active[node]}
		var file struct {
			State, Mode Text
			Timestamp   Int
		}
		if json.Unmarshal(files[node], &file) == nil {
			l.State, l.Mode, l.Stamp = string(file.State), string(file.Mode), file.Timestamp.Time()
		}
		s.HA.LRMs = append(s.HA.LRMs, l)
	}
	if s.HA.State == HAUnknown {
		s.HA.State = s.HA.fencing()
	}
	return s
}
