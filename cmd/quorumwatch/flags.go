package main

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// This file has the flags that several commands share, so that the same thing has the same flag everywhere.

// agentUsage is the help of --agent where it defaults to this node's agent.
const agentUsage = "agent to ask: a `host`, host:port, URL, or name of a configured cluster (default: this node's)"

// columnsUsage is the help of --columns.
const columnsUsage = "output width in `columns` (default: the terminal's)"

// agentFlag has the values of --agent. It implements pflag.Value.
type agentFlag []string

// register adds --agent, the flags for its login, and --config. Call it after addCorosyncConfig.
func (f *agentFlag) register(p *process, cmd *cobra.Command, usage string) {
	cmd.Flags().Var(f, "agent", usage)
	p.login.register(cmd.Flags())

	if cmd.Flags().Lookup("config") == nil {
		cmd.Flags().StringVar(&p.configFile, "config", "", configUsage)
	}
}

// named reports whether the user has named an agent.
func (f agentFlag) named() bool { return len(f) > 0 }

func (f *agentFlag) Set(value string) error {
	if value != "" { // An empty variable in a script means the default.
		*f = append(*f, value)
	}
	return nil
}

// String returns no value, because a URL may contain a password.
func (*agentFlag) String() string { return "" }
func (*agentFlag) Type() string   { return "host" }

// loginFlags has the flags for an agent behind TLS and a login. They are named after the keys of the section agent.
type loginFlags struct {
	caFile, token, user, password string
	fingerprints                  []string
}

func (f *loginFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.caFile, "agent-ca-file", "", "`file` with the CA of the agent's certificate (default: the system's CAs)")
	flags.StringSliceVar(&f.fingerprints, "agent-fingerprints", nil, "SHA-256 `fingerprints` of the agent's certificate; they replace the CA")
	flags.StringVar(&f.token, "agent-token", "", "`source` of a Proxmox VE API token: file:/path or env:NAME")
	flags.StringVar(&f.user, "agent-user", "", "`user` of an agent with web.config_file")
	flags.StringVar(&f.password, "agent-password", "", "`source` of that user's password: file:/path or env:NAME")

	_ = cobra.MarkFlagFilename(flags, "agent-ca-file", "pem", "crt")
}

// checked returns the login of the flags, or a usage error that does not repeat a secret.
func (f *loginFlags) checked() (agentapi.Login, error) {
	token, err := secretFlag("--agent-token", f.token)
	if err != nil {
		return agentapi.Login{}, err
	}

	password, err := secretFlag("--agent-password", f.password)
	if err != nil {
		return agentapi.Login{}, err
	}

	if f.token != "" && (f.user != "" || f.password != "") {
		return agentapi.Login{}, usage("choose one of them", "--agent-token cannot be combined with a user and a password")
	}
	if err := config.CheckFingerprints(f.fingerprints); err != nil {
		return agentapi.Login{}, usage("'pvenode cert info' on the agent's node shows it", "--agent-fingerprints: %v", err)
	}

	return agentapi.Login{CAFile: f.caFile, Fingerprints: f.fingerprints, Token: token, User: f.user, Password: password}, nil
}

// secretFlag returns the secret that the value of a flag refers to. It refuses the secret itself.
func secretFlag(name, value string) (remote.Secret, error) {
	if value != "" && !strings.HasPrefix(value, "file:") && !strings.HasPrefix(value, "env:") {
		return "", usage("other users of this host can read the command line: use file:/path or env:NAME",
			"%s must name a file or an environment variable", name)
	}
	return remote.Secret(value), nil
}

// configUsage is the help of --config.
const configUsage = "quorumwatch's configuration `file` (default: " + config.DefaultPath + ")"

// addCorosyncConfig adds --corosync-config and --config. Releases called the first --config, so that flag sets it too
// unless its file is named like YAML.
func addCorosyncConfig(p *process, cmd *cobra.Command, file *string, usage string) {
	cmd.Flags().StringVar(file, "corosync-config", "", usage)
	cmd.Flags().Var(&eitherConfig{p: p, flags: cmd.Flags()}, "config", configUsage+"; a name without .yaml or .yml means --corosync-config")

	_ = cmd.MarkFlagFilename("corosync-config", "conf")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
}

// addSettings adds the flags of the agent's configuration. The help lists only --config and those with these prefixes,
// because the others have no effect on the command.
func addSettings(cmd *cobra.Command, prefixes ...string) {
	config.RegisterFlags(cmd.Flags())

	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		matters := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(f.Name, prefix) })
		f.Hidden = f.Name != "config" && !matters
	})
}

// eitherConfig is the pflag.Value of --config in a command that has --corosync-config.
type eitherConfig struct {
	p     *process
	flags *pflag.FlagSet
}

func (c *eitherConfig) Set(file string) error {
	if slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(file))) {
		c.p.configFile = file
		return nil
	}
	return c.flags.Set("corosync-config", file)
}

func (*eitherConfig) String() string { return "" }
func (*eitherConfig) Type() string   { return "file" }
