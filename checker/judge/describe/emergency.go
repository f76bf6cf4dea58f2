package describe

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Emergency returns the emergency step while HA depends on a single link that is too unreliable for it, and the command that undoes
// the step after the repair. Otherwise it returns nil. The timers come first, because disarming HA needs writes to /etc/pve, which the
// bad link blocks.
func Emergency(f *facts.Facts) *checker.Emergency {
	step := f.In.Cluster.Relief
	lacking := slices.DeleteFunc(slices.Clone(f.Daemon.Members), func(id uint32) bool { return slices.Contains(f.Relieved, id) })

	switch needed := len(f.Writes.Last) > 0; {
	case needed && len(step.Apply) > 0 && len(lacking) > 0:
		const text = "last resort: run the command below on any node to set emergency timers on %s. It may come too late. Then disarm HA: %s"
		disarm, _ := checker.Disarming(f.In.Proxmox.HAVersion)

		return &checker.Emergency{Text: format.Textf(text, facts.GroupOf(f, f.Refs(lacking)), disarm), Command: onNodes(f, lacking, step.Apply)}
	case needed:
		disarm, arm := checker.Disarming(f.In.Proxmox.HAVersion)

		return &checker.Emergency{Text: format.Textf("as a last resort, disarm HA: %s. After the repair, %s", disarm, arm)}
	case len(f.Relieved) > 0 && len(step.Undo) > 0 && !facts.NeedsRelief(f):
		return &checker.Emergency{Text: format.TextOf("to undo the emergency step, run the command below on any node"), Command: onNodes(f, f.Relieved, step.Undo)}
	}

	return nil
}

// onNodes returns one line for a shell that makes some edits in the Corosync of some nodes, all at once. It logs in as
// Proxmox VE does (ssh_info_to_command in pve-cluster). Before version 8.2, the keys are in the global file of known hosts.
func onNodes(f *facts.Facts, ids []uint32, edits []corosync.Edit) string {
	const login = `ssh -n -o BatchMode=yes -o "HostKeyAlias=${n%=*}" -o "UserKnownHostsFile=/etc/pve/nodes/${n%=*}/ssh_known_hosts" "root@${n##*=}"`

	var nodes []string
	for _, n := range f.Refs(ids) {
		address := n.Name
		if member, _ := f.In.Proxmox.Node(n.Name); member.IP.IsValid() {
			address = member.IP.String()
		}
		nodes = append(nodes, input.ShellWord(n.Name+"="+address))
	}

	return fmt.Sprintf("for n in %s; do %s %s & done; wait", strings.Join(nodes, " "), login, input.ShellWord(corosync.CmapCommands(edits)))
}
