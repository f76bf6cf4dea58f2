package config

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Source contains the inputs of a configuration besides the file. Loading the same Source again is a reload.
type Source struct {
	Flags   *pflag.FlagSet // prepared by RegisterFlags and parsed; nil: none
	Environ []string       // in the form of os.Environ
	NoFile  bool           // read only the flags and the environment
}

// The flag and the variable that name the file.
const (
	fileFlag     = "config"
	fileVariable = prefix + "CONFIG"
	prefix       = "QUORUMWATCH_"
)

// path returns the file to read, and whether it was named explicitly.
func (s Source) path() (path string, named bool) {
	if s.Flags != nil {
		if f := s.Flags.Lookup(fileFlag); f != nil && f.Changed {
			return f.Value.String(), true
		}
	}
	if p := s.variables()[fileVariable]; p != "" {
		return p, true
	}
	return DefaultPath, false
}

// variables returns the program's own environment variables that are not empty.
func (s Source) variables() map[string]string {
	out := map[string]string{}
	for _, e := range s.Environ {
		if name, value, ok := strings.Cut(e, "="); ok && strings.HasPrefix(name, prefix) && value != "" {
			out[name] = value
		}
	}
	return out
}

// readFile returns the text of a configuration file.
func readFile(path string) ([]byte, error) {
	data, err := remote.ReadFile(path, remote.MaxFile)
	return asText(path, data, err)
}

// asText converts the result of reading a configuration file to its text, or to a Problem.
func asText(path string, data []byte, err error) ([]byte, error) {
	data = input.Decode(data)
	p := &Problem{Place: path, Err: err}
	switch e, ok := err.(*os.PathError); {
	case ok:
		p.Reason = e.Err.Error()
	case err != nil:
		p.Reason = strings.TrimPrefix(err.Error(), path+": ")
	case bytes.IndexByte(data, 0) >= 0 || !utf8.Valid(data):
		p.Reason, p.Hint = "not a configuration file: not UTF-8 text", "save it as UTF-8"
	default:
		return data, nil
	}
	switch {
	case os.IsNotExist(err):
		p.Hint = "without --config and " + fileVariable + " the defaults are used; 'quorumwatch config example' prints a file to start from"
	case os.IsPermission(err):
		p.Hint = "run as root, or let this user read it"
	}
	return nil, p
}

// RegisterFlags adds --config, and a flag for every key that the agent uses, except the lists of objects.
func RegisterFlags(fs *pflag.FlagSet) {
	fs.Var(&flagValue{kind: path()}, fileFlag, "configuration `file`; "+DefaultPath+" if it exists")
	for _, k := range keys() {
		if k.kind.object != nil || k.noFlag {
			continue
		}
		usage := k.doc[0]
		if usage[1] < 'A' || usage[1] > 'Z' { // not an abbreviation
			usage = strings.ToLower(usage[:1]) + usage[1:]
		}
		fs.Var(&flagValue{text: k.fallback, kind: k.kind}, k.flag(), usage)
	}
}

// AcceptExporterFlags accepts the names that the flags have in Prometheus exporters.
func AcceptExporterFlags(fs *pflag.FlagSet) {
	fs.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		switch name {
		case "web.listen-address":
			name = "web-listen"
		case "web.config.file":
			name = "web-config-file"
		}
		return pflag.NormalizedName(name)
	})
}

// flagValue is a flag that is validated by its kind. It implements pflag.Value.
type flagValue struct {
	text string
	kind kind
}

// String returns the text.
func (v *flagValue) String() string { return v.text }

// Type returns the kind's name, for the help.
func (v *flagValue) Type() string { return v.kind.name }

// Set checks and keeps a value, or a list separated by commas.
func (v *flagValue) Set(s string) error {
	elements := []any{s}
	if v.kind.list {
		elements = splitList(s)
	}
	for _, e := range elements {
		p := v.kind.check(e.(string))
		if p != nil && p.Hint != "" {
			return fmt.Errorf("%s (%s)", p.Reason, p.Hint)
		}
		if p != nil {
			return p
		}
	}
	v.text = s
	return nil
}
