package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// proxmoxLogin returns the login of Proxmox VE on this host.
func proxmoxLogin() server.Login {
	return server.Login{
		Dir: "/etc/pve/local", API: "https://127.0.0.1:" + proxmox.APIPort, Node: shortHostname(), Settings: "/etc/default/pveproxy",
	}
}

// checkListeners returns an error for each listener that an agent on this host would refuse. It returns a warning for
// one that stands for all addresses, since the agent serves a part of them, for one without TLS or a login, and
// for what only root can examine.
func checkListeners(web config.Web, login server.Login) (warnings []string, err error) {
	const hint = "serving on a network address requires TLS and a login: set web.config_file, or run the agent on a Proxmox VE node"
	const elsewhere = "if the file is for another host, use --other-host"

	unreadable := func(err error) []string {
		return []string{fmt.Sprintf("warning: web.listen: only root can tell whether the agent serves it (%v)", err)}
	}

	if web.ConfigFile != "" {
		switch err := server.Check(web.ConfigFile); {
		case errors.Is(err, fs.ErrPermission):
			return unreadable(err), nil
		case err != nil:
			return nil, &hinted{fmt.Errorf("web.config_file: the agent would not start: %w", err), "fix the file; " + elsewhere}
		}

		protection, err := server.ReadProtection(web.ConfigFile)
		if err != nil {
			return []string{fmt.Sprintf("warning: web.config_file: it is unknown whether it has TLS and a login (%v)", err)}, nil
		}
		if exposure := protection.Exposure(web.Listen); exposure != "" {
			return []string{"warning: web.config_file: " + exposure, "hint: " + server.ExposureHint}, nil
		}
		return nil, nil
	}

	var refusals []error
	for _, address := range web.Listen {
		if server.OnLoopback(address) {
			continue
		}

		host, _, _ := net.SplitHostPort(address)
		switch reason := login.Available(); {
		case reason == nil:
		case errors.Is(reason, fs.ErrPermission):
			return unreadable(reason), nil
		case host == "" || net.ParseIP(host).IsUnspecified():
			warnings = append(warnings,
				fmt.Sprintf("warning: web.listen: on this host %s is refused, and only loopback is served (%v)", address, reason), "hint: "+hint)
		default:
			refusals = append(refusals, &hinted{fmt.Errorf("web.listen: on this host %s is refused: %w", address, reason), hint + "; " + elsewhere})
		}
	}

	return warnings, errors.Join(refusals...)
}
