package month

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Journal is what people did on a node: changes of its setup, and tasks that load the network. Its methods do not change it.
type Journal struct {
	Setup   Setup    `json:"setup"`             // This is the last known one.
	Changes []Change `json:"changes,omitempty"` // The oldest is first.
	Tasks   []Task   `json:"tasks,omitempty"`   // The oldest is first.
}

// Setup is the configuration and the software of a node.
type Setup struct {
	Settings map[string]string `json:"settings,omitempty"` // They are those of corosync.conf; nil means unknown.
	Versions map[string]string `json:"versions,omitempty"` // The key is the program. An empty version is unknown.
}

// Change is a new corosync.conf, or new versions of programs.
type Change struct {
	At     time.Time `json:"at"`
	Config bool      `json:"config,omitempty"`
	Unseen bool      `json:"unseen,omitempty"` // It happened before At, while the agent did not run.
	Edits  []Edit    `json:"edits"`
}

// Edit is one setting or version that changed. An empty value means that the setting was absent.
type Edit struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// Task is a backup or a migration that has ended.
type Task struct {
	Load  proxmox.Load `json:"load"`
	Start time.Time    `json:"start"`
	End   time.Time    `json:"end"`
}

// Limits of a Journal. Age alone deletes nothing, because the clock may be wrong.
const (
	maxChanges = 200
	maxTasks   = 3000
)

// configVersion is the setting that numbers the versions of corosync.conf.
const configVersion = "totem.config_version"

// Settings returns the settings of a corosync.conf without its secret. Those of a node are named after the node, because its
// position changes when another one is removed.
func Settings(c *corosync.Config) map[string]string {
	settings := map[string]string{}
	for key, value := range c.Values {
		if key == "totem.key" {
			continue
		}

		for _, n := range c.Nodes {
			if rest, ok := strings.CutPrefix(key, fmt.Sprintf("nodelist.node.%d.", n.Position)); ok {
				key = cmp.Or(n.Name, fmt.Sprint("node ", n.ID)) + ": " + rest
				break
			}
		}
		settings[key] = value.Text
	}
	return settings
}

// WithSetup returns the journal after a look at the setup, and whether it differs from j. The first look of a run of the
// agent cannot know when corosync.conf changed.
func (j Journal) WithSetup(now time.Time, s Setup, firstLook bool) (Journal, bool) {
	old := j.Setup
	j.Changes = slices.Clip(j.Changes)

	if s.Settings != nil {
		j.Setup.Settings = s.Settings
		if edits := differences(old.Settings, s.Settings); old.Settings != nil && len(edits) > 0 {
			j.Changes = append(j.Changes, Change{At: now, Config: true, Unseen: firstLook, Edits: edits})
		}
	}

	j.Setup.Versions = map[string]string{}
	maps.Copy(j.Setup.Versions, old.Versions)
	for program, version := range s.Versions {
		if version != "" {
			j.Setup.Versions[program] = version
		}
	}
	updates := slices.DeleteFunc(differences(old.Versions, j.Setup.Versions), func(e Edit) bool { return e.Old == "" })
	if len(updates) > 0 {
		j.Changes = append(j.Changes, Change{At: now, Edits: updates})
	}

	j.Changes = j.Changes[max(len(j.Changes)-maxChanges, 0):]
	return j, !maps.Equal(old.Settings, j.Setup.Settings) || !maps.Equal(old.Versions, j.Setup.Versions)
}

// differences compares two maps, in the order of their keys.
func differences(before, after map[string]string) (edits []Edit) {
	both := map[string]string{}
	maps.Copy(both, before)
	maps.Copy(both, after)

	for _, name := range slices.Sorted(maps.Keys(both)) {
		if before[name] != after[name] {
			edits = append(edits, Edit{Name: name, Old: before[name], New: after[name]})
		}
	}
	return edits
}

// WithTasks returns the journal with the backups and migrations that have ended, and whether it differs from j.
func (j Journal) WithTasks(tasks []proxmox.Task) (Journal, bool) {
	var more []Task
	for _, t := range tasks {
		wanted := !t.End.IsZero() && (t.Load == proxmox.Backup || t.Load == proxmox.Migration)
		same := func(x Task) bool { return x.Load == t.Load && x.Start.Equal(t.Start) && x.End.Equal(t.End) }
		if wanted && !slices.ContainsFunc(j.Tasks, same) {
			more = append(more, Task{Load: t.Load, Start: t.Start, End: t.End})
		}
	}
	if len(more) == 0 {
		return j, false
	}

	j.Tasks = slices.Concat(j.Tasks, more)
	slices.SortStableFunc(j.Tasks, func(a, b Task) int { return a.Start.Compare(b.Start) })
	j.Tasks = j.Tasks[max(len(j.Tasks)-maxTasks, 0):]
	return j, true
}
