package config

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// The folders that pmxcfs shares among the nodes of Proxmox VE. Only root can write to them. The user of the web
// interface can read the first, but not the second.
const (
	SharedDir  = "/etc/pve"
	PrivateDir = SharedDir + "/priv"
)

// SharedPath is the file with the settings of the whole cluster. It need not exist.
const SharedPath = PrivateDir + "/quorumwatch.yaml"

// Shared has the content of files in SharedDir, by path: SharedPath, and the secrets and templates that receivers name.
// A configuration takes them from here, so that it never waits for pmxcfs.
type Shared map[string][]byte

// Exists reports whether the cluster has shared settings.
func (s Shared) Exists() bool {
	_, ok := s[SharedPath]
	return ok
}

// Equal reports whether both have the same files with the same content.
func (s Shared) Equal(other Shared) bool { return maps.EqualFunc(s, other, bytes.Equal) }

// Check returns the mistakes of the shared file, also in the keys that a node overrides.
func (s Shared) Check() error {
	_, err := Local{}.With(s)
	return err
}

// CheckAfter is Check for files that replace the last good ones. A file that has lost all its receivers was probably
// saved only in part, unless it says so with an empty list.
func (s Shared) CheckAfter(last Shared) error {
	if err := s.Check(); err != nil {
		return err
	}

	if had, _ := last.receivers().([]any); len(had) > 0 && s.Exists() && s.receivers() == nil {
		const hint = "restore them; if you want none, write 'receivers: []'"
		return problem(hint, "the file has lost all its receivers").at(SharedPath, "alerts.receivers")
	}
	return nil
}

// receivers returns the value of alerts.receivers, or nil.
func (s Shared) receivers() any {
	t, _ := readTree(input.Decode(s[SharedPath]), "", "", reflect.TypeFor[section]()) // Check reports the mistakes.
	return t.value("alerts.receivers")
}

// shareable reports whether a key may be in the shared file. The others say what an agent reads, runs or serves, so
// each node decides them for itself.
func (k key) shareable() bool {
	ofCluster := slices.Contains([]string{"sites", "usually_off", "accepted", "failing_loss_percent", "unusual_delay"}, k.path)

	return ofCluster || strings.HasPrefix(k.path, "alerts.")
}

// namedFiles returns the files in SharedDir that the receivers and the heartbeat of a configuration file name.
func namedFiles(text []byte) []string {
	t, _ := readTree(input.Decode(text), "", "", reflect.TypeFor[section]()) // Loading the file reports its mistakes.

	var names []string
	var visit func(value any)
	visit = func(value any) {
		switch value := value.(type) {
		case string:
			if name := clean(strings.TrimPrefix(value, "file:")); below(SharedDir, name) {
				names = append(names, name)
			}
		case []any:
			for _, element := range value {
				visit(element)
			}
		case map[string]any:
			for _, field := range value {
				visit(field)
			}
		}
	}
	visit(t.value("alerts"))

	slices.Sort(names)
	return slices.Compact(names)
}

// clean returns the shortest name of a file, with the slashes of Linux on every system.
func clean(name string) string { return filepath.ToSlash(filepath.Clean(name)) }

func below(dir, name string) bool { return strings.HasPrefix(name, dir+"/") }

// adopt takes the keys of the shared file that this node does not set itself.
func (m *merged) adopt() {
	if !m.shared.Exists() {
		return
	}

	text, err := asText(SharedPath, m.shared[SharedPath], nil)
	if err != nil {
		m.problems = append(m.problems, err)
		return
	}

	t, problems := parseTree(text, SharedPath, "", reflect.TypeFor[section]())
	m.problems = append(m.problems, problems...)
	m.sharedLines = t.lines

	// That is what remains if the node loses quorum while an editor saves the file.
	if len(problems) == 0 && !slices.ContainsFunc(keys(), func(k key) bool { return t.value(k.path) != nil }) {
		const hint = "restore it; if you want no shared settings, remove it"
		m.problems = append(m.problems, problem(hint, "the file is empty: no key has a value").at(SharedPath, ""))
	}

	for _, k := range keys() {
		value := t.value(k.path)
		if value == nil {
			continue
		}

		place := fmt.Sprintf("%s:%d", SharedPath, t.lines[k.path])
		switch own := m.originOf(k.path); {
		case !k.shareable():
			hint := "only sites, usually_off, accepted, failing_loss_percent, unusual_delay and alerts can be shared; move this key to " + DefaultPath
			m.problems = append(m.problems, problem(hint, "this key cannot be shared").at(place, k.path))
		case own != "default":
			m.overrides = append(m.overrides, fmt.Sprintf("%s: this node uses %s, and not %s", k.path, own, place))
		default:
			m.adopted[k.path] = true
			m.viper.Set(k.path, value)
		}
	}
}

// isShared reports whether the value at a path comes from the shared file.
func (m *merged) isShared(path string) bool {
	key, _, _ := strings.Cut(path, "[")
	return m.adopted[key]
}

// copyOf returns the content of a file that the value at a path names, if that file is in SharedDir. The shared file may
// only name files that exist. Those that the node's own file names may come later, and are then read at each use.
func (m *merged) copyOf(path, name string) (content []byte, ok bool) {
	name = clean(name)
	content, ok = m.shared[name]
	if !ok && m.isShared(path) && below(SharedDir, name) {
		m.report(path, problem("create that file first", "%s does not exist", name))
	}
	return content, ok
}

// secret returns the secret at a path. If it is in a file in SharedDir, it returns the content of that file.
func (m *merged) secret(path, value string) remote.Secret {
	name, inFile := strings.CutPrefix(value, "file:")
	if !inFile {
		return remote.Secret(value)
	}

	name = clean(name)
	if m.isShared(path) && below(SharedDir, name) && !below(PrivateDir, name) {
		m.report(path, problem("move it to "+PrivateDir+", which only root can read", "the user www-data can read %s", name))
		return remote.Secret(value)
	}

	content, ok := m.copyOf(path, name)
	text := input.Secret(content)
	if strings.Contains(text, "\x00") {
		m.report(path, problem("save it as UTF-8", "%s is not UTF-8 text: it has NUL bytes", name))
	}
	if text != "" && !strings.HasPrefix(text, "file:") && !strings.HasPrefix(text, "env:") {
		return remote.Secret(text)
	}

	if ok && m.isShared(path) {
		m.report(path, problem("write the secret itself into that file", "%s is empty, or refers to another file or variable", name))
	}
	return remote.Secret(value)
}

// template returns the text of a template in SharedDir, or nil for one that the receiver reads itself.
func (m *merged) template(path, name string) *string {
	content, ok := m.copyOf(path, name)
	if ok || m.isShared(path) && below(SharedDir, clean(name)) {
		return new(string(content))
	}
	return nil
}
