package api

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// access is the data of /access/permissions: the token's privileges by path, with 1 for those that also apply below
// the path.
type access map[string]map[string]proxmox.Int

// allows reports whether the token has a privilege on a path and below it.
func (a access) allows(path, privilege string) bool { return a[path][privilege].N == 1 }

// guests reports whether the token sees all guests.
func (a access) guests() bool { return a.allows("/", "VM.Audit") || a.allows("/vms", "VM.Audit") }

// faults returns the privileges that the token lacks, and those that it should not have.
func (a access) faults(where string) []proxmox.Fault {
	var all []proxmox.Fault
	add := func(kind proxmox.FaultKind, reason, hint string) {
		all = append(all, proxmox.Fault{
			Source: proxmox.FromAPI, Part: proxmox.PartAccess, Kind: kind, Where: where, Reason: reason, Hint: hint,
		})
	}
	grant := "pveum acl modify / --tokens 'USER!NAME' --roles QuorumWatch --propagate 1, and the same with --users USER"
	if _, ok := a["/"]["Sys.Audit"]; !ok {
		add(proxmox.Forbidden, "the token has no Sys.Audit on /", grant)
	} else if !a.allows("/", "Sys.Audit") {
		add(proxmox.Narrowed, "Sys.Audit on / does not propagate to the nodes", grant)
	}

	strong := map[string]bool{}
	for _, privileges := range a {
		for name := range privileges {
			if !strings.HasSuffix(name, ".Audit") && name != "Sys.Syslog" {
				strong[name] = true
			}
		}
	}
	names := slices.Sorted(maps.Keys(strong))
	if len(names) > 5 {
		names = append(names[:5], "...")
	}
	if len(names) > 0 {
		add(proxmox.TooStrong, "the token has more than read access: "+strings.Join(names, ", "), "give it a role with Sys.Audit only")
	}
	return all
}

// Privileges returns the commands that create a token with read access to the state of cluster, HA and configuration, and nothing else. user is a user id
// such as "quorumwatch@pve", name the name of the token, such as "agent". Both the user and the token get the role, because privilege separation limits a
// token to the privileges that both have.
//
// The token expires after a number of days, or never if that is 0. Since Proxmox VE 9.3, a token-policy in datacenter.cfg
// can refuse a token that never expires, or give it the maximum lifetime (assert_token_policy in PVE/AccessControl.pm).
func Privileges(user, name string, days uint16) []string {
	expire := "0"
	if days > 0 { // The policy counts in seconds, so the date must not follow daylight saving time.
		expire = fmt.Sprintf(`"$(($(date +%%s) + %d * 86400))"`, days)
	}

	return []string{
		"pveum role add QuorumWatch --privs Sys.Audit",
		"pveum user add " + user + " --comment 'quorumwatch reads the state of cluster and HA'",
		"pveum acl modify / --users " + user + " --roles QuorumWatch --propagate 1",
		"pveum user token add " + user + " " + name + " --privsep 1 --expire " + expire,
		"pveum acl modify / --tokens '" + user + "!" + name + "' --roles QuorumWatch --propagate 1",
		"pveum user token permissions " + user + " " + name,
	}
}
