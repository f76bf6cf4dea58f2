package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// sharedFrom says where a command gets the shared settings from.
type sharedFrom int

const (
	nowhere     sharedFrom = iota
	fromCopy               // the agent's copy, so that the command never waits for /etc/pve
	fromProxmox            // /etc/pve, and the agent's copy if that fails
)

// loaded is a configuration with the parts that it was made of.
type loaded struct {
	config.Config

	local  config.Local
	shared config.SharedState
}

// source returns the inputs of the configuration. The flags may be nil.
func (p *process) source(flags *pflag.FlagSet) config.Source {
	environ := p.environ
	if p.configFile != "" {
		environ = append(slices.Clip(environ), "QUORUMWATCH_CONFIG="+p.configFile)
	}

	return config.Source{Flags: flags, Environ: environ}
}

// config reads the configuration from flags, which may be nil, the environment, the file and the agent's copy of the
// shared settings.
func (p *process) config(flags *pflag.FlagSet) (config.Config, error) {
	c, err := p.load(p.source(flags), fromCopy)
	return c.Config, err
}

// newestConfig is config for a command that people run right after they have changed the shared settings.
func (p *process) newestConfig(flags *pflag.FlagSet) (config.Config, error) {
	c, err := p.load(p.source(flags), fromProxmox)
	if err == nil && c.shared.Err != nil {
		printError(p.err, errors.Join(c.shared.Err, errors.New("the command continues "+c.shared.Instead())))
	}
	return c.Config, err
}

// load reads the configuration. A fault of the shared settings is no error: it is in the result.
func (p *process) load(source config.Source, from sharedFrom) (c loaded, err error) {
	if c.local, err = source.Read(); err != nil {
		return loaded{}, err
	}
	if c.Config, err = c.local.With(nil); err != nil {
		return loaded{}, err
	}
	if from == nowhere || p.sharedFiles == nil || !c.usesShared() {
		return c, nil
	}

	shared := config.SharedFromCopy(c.StateDir)
	if from == fromProxmox {
		shared = config.ReadShared(p.sharedFiles, shared, c.local.NamedFiles())
	}
	return c.with(shared), nil
}

// usesShared reports whether the node's own settings leave room for the shared ones.
func (c loaded) usesShared() bool { return c.Proxmox.Files && !leadsToShared(c.File) }

// leadsToShared reports whether a node's own file is the shared one, by name or by a link to it or to its folder. It does
// not look into /etc/pve, which may hang.
func leadsToShared(file string) bool {
	if file == "" || file == config.SharedPath {
		return file != ""
	}

	follow := func(name string) string {
		target, err := os.Readlink(name)
		switch {
		case err != nil:
			return name
		case filepath.IsAbs(target):
			return filepath.Clean(target)
		}
		return filepath.Join(filepath.Dir(name), target)
	}

	return filepath.Join(follow(filepath.Dir(file)), filepath.Base(file)) == config.SharedPath || follow(file) == config.SharedPath
}

// with returns the configuration with other shared settings. If they do not fit this node, for example because it lacks
// a template, the configuration stays as it is, and has that fault.
func (c loaded) with(shared config.SharedState) loaded {
	next, err := c.local.With(shared.Files)
	if err != nil {
		c.shared.Err = err
		return c
	}

	c.Config, c.shared = next, shared
	return c
}
