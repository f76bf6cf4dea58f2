package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/viper"
	"gopkg.in/yaml.v3"
)

// Load reads, merges and checks a configuration without the shared file. Its error is one Problem or several, joined.
func Load(s Source) (Config, error) {
	local, err := s.Read()
	if err != nil {
		return Config{}, err
	}
	return local.With(nil)
}

// Local is what one node sets for itself: flags, variables, and its file as it was when it was read.
type Local struct {
	source Source
	path   string
	text   []byte
}

// Read reads the node's file.
func (s Source) Read() (Local, error) {
	if s.NoFile {
		return Local{source: s}, nil
	}

	path, named := s.path()
	text, err := readFile(path)
	if !named && errors.Is(err, os.ErrNotExist) {
		return Local{source: s}, nil
	}
	return Local{source: s, path: path, text: text}, err
}

// NamedFiles returns the files in SharedDir that the node's own receivers name.
func (l Local) NamedFiles() []string { return namedFiles(l.text) }

// With merges and checks the node's settings and the shared ones, which may be nil. Its error is that of Load.
func (l Local) With(shared Shared) (Config, error) {
	s, path := l.source, l.path
	t, problems := parseTree(l.text, path, "", reflect.TypeFor[section]())
	m := &merged{
		viper: viper.New(), file: path, lines: t.lines, from: map[string]string{}, problems: problems,
		shared: shared, adopted: map[string]bool{},
	}
	if values, ok := t.root.(map[string]any); ok {
		_ = m.viper.MergeConfigMap(values) // never fails
	}
	variables, known := s.variables(), []string{fileVariable}
	for _, k := range keys() {
		m.viper.SetDefault(k.path, k.kind.parse(k.fallback))
		known = append(known, k.variable())
		if text, ok := variables[k.variable()]; ok {
			m.override(k, k.variable(), text)
		}
		if s.Flags != nil {
			if f := s.Flags.Lookup(k.flag()); f != nil && f.Changed {
				m.override(k, "--"+k.flag(), f.Value.String())
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if !slices.Contains(known, name) {
			m.problems = append(m.problems, problem(hintForVariable(name, known), "unknown variable").at("environment", clip(name)))
		}
	}
	m.adopt()
	m.check()

	var c Config
	if len(m.problems) == 0 {
		c = m.build()
	} else { // sites, clusters and receivers do not depend on the values that are wrong, so their problems are reported too
		m.buildSites()
		m.buildStorageSites()
		m.buildDeviceSite()
		m.buildAccepted()
		m.buildClusters()
		m.buildReceivers(0)
	}
	if len(m.problems) > 0 {
		return Config{}, joinProblems(m.problems)
	}
	c.File, c.Overrides, c.Flaws = path, m.overrides, m.flaws
	c.Settings = m.settings()
	return c, nil
}

// joinProblems joins problems, but shows at most 20.
func joinProblems(problems []error) error {
	const limit = 20
	if n := len(problems); n > limit {
		problems = append(problems[:limit:limit], fmt.Errorf("and %d more errors", n-limit))
	}
	if len(problems) == 1 {
		return problems[0]
	}
	return errors.Join(problems...)
}

// merged has the values of all sources by precedence, and where each came from.
type merged struct {
	viper    *viper.Viper
	file     string
	lines    map[string]int    // of the file, by path
	from     map[string]string // the flag or variable that overrides the file, by path
	problems []error
	flaws    []error // for Config.Flaws

	shared      Shared
	sharedLines map[string]int  // of the shared file, by path
	adopted     map[string]bool // the keys whose values come from it
	overrides   []string        // for Config.Overrides
}

// override replaces the value of a key by the text of a variable or flag.
func (m *merged) override(k key, from, text string) {
	m.from[k.path] = from
	value := k.kind.parse(text)
	if k.kind.object != nil {
		t, problems := parseTree([]byte(text), from, k.path, k.kind.typ())
		m.problems = append(m.problems, problems...)
		value = t.root
	}
	m.viper.Set(k.path, value)
}

// check checks every value except the lists of objects.
func (m *merged) check() {
	for _, k := range keys() {
		switch value := m.viper.Get(k.path).(type) {
		case string:
			switch {
			case value != "":
				m.report(k.path, k.kind.check(value))
			case k.fallback != "":
				m.report(k.path, problem("omit the key to use the default: "+k.fallback, "empty"))
			}
		case []any:
			for i, e := range value {
				if text, ok := e.(string); ok {
					m.report(fmt.Sprintf("%s[%d]", k.path, i), k.kind.check(text))
				}
			}
		}
	}
}

// report adds a Problem with the value at a path, unless it is nil.
func (m *merged) report(path string, p *Problem) {
	if p != nil {
		m.problems = append(m.problems, m.locate(path, p))
	}
}

// locate gives a Problem the place of the value at a path.
func (m *merged) locate(path string, p *Problem) *Problem {
	key, index, _ := strings.Cut(path, "[")
	if index != "" {
		index = "[" + index
	}
	from, overridden := m.from[key]
	switch {
	case !overridden:
		p.at(m.placeInFile(path), path)
	case strings.HasPrefix(from, "--"):
		p.at("command line", from+index)
	default:
		p.at("environment", from+index)
	}
	return p
}

// placeInFile returns file and line of a path, or of the object that it is in.
func (m *merged) placeInFile(path string) string {
	file, lines := m.file, m.lines
	if m.isShared(path) {
		file, lines = SharedPath, m.sharedLines
	}

	for at := path; at != ""; {
		if line, ok := lines[at]; ok {
			return file + ":" + strconv.Itoa(line)
		}
		at = at[:max(0, strings.LastIndexAny(at, ".["))]
	}
	return file
}

// listOf returns a list of objects.
func listOf[T any](m *merged, path string) (list []T) {
	text, err := yaml.Marshal(m.viper.Get(path))
	if err == nil {
		err = yaml.Unmarshal(text, &list)
	}
	if err != nil {
		m.report(path, problem("", "%v", err))
	}
	return list
}

// originOf returns where a key's value comes from: a variable, a flag, file and line, or "default".
func (m *merged) originOf(path string) string {
	if from, ok := m.from[path]; ok {
		return from
	}
	if _, inFile := m.lines[path]; inFile && m.viper.InConfig(path) || m.isShared(path) {
		return m.placeInFile(path)
	}
	return "default"
}
