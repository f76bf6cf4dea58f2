package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/internal/flaghelp"
	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// task is something that people want to do, and the command for it.
type task struct {
	question, command string
	words             []string // People try these as commands.
}

// firstTasks are the first thing in the man page: one for each of the most used commands.
var firstTasks = []task{
	{"Is the cluster safe now?", "status", nil},
	{"What is happening right now?", "top", []string{"watch"}},
	{"May I reboot a node?", "preflight stop NODE", []string{"reboot", "restart", "stop", "maintenance"}},
	{"What has happened?", "incidents", []string{"history", "past"}},
	{"Why did nodes reboot?", "explain", []string{"why", "logs"}},
	{"What if a site fails?", "plan", []string{"whatif"}},
	{"How do I pause the alerts?", "silence 2h --reason TEXT", []string{"mute"}},
}

// moreTasks follow them.
var moreTasks = []task{
	{"Are all my clusters safe?", "status --agent HOST --agent HOST", []string{"clusters", "overview"}},
	{"May I unplug a link or a switch?", "preflight link NUMBER", []string{"link", "switch", "unplug"}},
	{"How do I shut the cluster down?", "preflight shutdown", []string{"shutdown", "poweroff"}},
	{"May I migrate guests now?", "preflight migrate FROM TO", []string{"migrate", "migration"}},
	{"May I move a node to another site?", "plan --move NODE:SITE", []string{"move"}},
	{"How do I prove a fault to my ISP?", "report --incident last --provider", []string{"proof", "provider"}},
	{"Is the network good enough?", "check", []string{"measure"}},
	{"Do the notifications reach me?", "alerts test", []string{"test", "notify"}},
	{"Can I try it without a cluster?", "demo", nil},
}

// otherWords have the hints for words that people try as commands, and that no command answers.
var otherWords = map[string]string{"web": pageHint, "page": pageHint, "ui": pageHint, "dashboard": pageHint}

const pageHint = "the agent serves the web page at http://127.0.0.1:8412/; " +
	"from your computer, reach it with 'ssh -L 8412:127.0.0.1:8412 root@NODE'"

var tasks = slices.Concat(firstTasks, moreTasks)

// introduction returns the text at the top of the man page.
func introduction() string {
	return `quorumwatch monitors the Corosync links of a Proxmox VE or Corosync cluster, and alerts you before
latency, jitter or packet loss costs the cluster its quorum and gets nodes fenced.

Start here:
` + taskLines(firstTasks) + "\n\nMore questions:\n" + taskLines(moreTasks)
}

// taskLines lists tasks. With this indent the man page keeps the lines.
func taskLines(list []task) string {
	var text strings.Builder
	for _, t := range list {
		fmt.Fprintf(&text, "\n    %-36squorumwatch %s", t.question, t.command)
	}

	return text.String()
}

func init() {
	cobra.EnableCommandSorting = false // The most used command of a group is its first.
	cobra.AddTemplateFunc("flagSections", flagSections)
	cobra.AddTemplateFunc("overview", overview)
}

// overview is the help of the program itself. It fits a small terminal, because only the first group has descriptions.
func overview(root *cobra.Command) string {
	var most, more strings.Builder
	for k, group := range root.Groups() {
		var names []string
		for _, cmd := range root.Commands() {
			switch {
			case cmd.GroupID != group.ID || !cmd.IsAvailableCommand():
			case k == 0:
				fmt.Fprintf(&most, "  %-11s%s\n", cmd.Name(), cmd.Short)
			default:
				names = append(names, cmd.Name())
			}
		}
		if k > 0 {
			fmt.Fprintf(&more, "  %-21s%s\n", group.Title, strings.Join(names, ", "))
		}
	}

	return `quorumwatch warns before a Proxmox VE cluster loses quorum and fences its nodes.
Usage: quorumwatch COMMAND [flags]

Most used:
` + most.String() + `
More commands:
` + more.String() + `
Run 'quorumwatch COMMAND --help' for the flags of a command.
` + manual.Where() + "\n"
}

// helpTemplate adapts cobra's template.
func helpTemplate(standard string) string {
	return "{{if .HasParent}}" + standard + "{{else}}{{overview .}}{{end}}"
}

// usageTemplate adapts cobra's template.
func usageTemplate(standard string) string {
	changes := strings.NewReplacer(
		".LocalFlags.FlagUsages ", "flagSections .LocalFlags ",
		".InheritedFlags.FlagUsages ", "flagSections .InheritedFlags ",
	)

	return changes.Replace(standard)
}

// flagSections lists flags. Those for the login come last, because few people need them.
func flagSections(all *pflag.FlagSet) string {
	var own, login pflag.FlagSet
	all.VisitAll(func(f *pflag.Flag) {
		if strings.HasPrefix(f.Name, "agent-") {
			login.AddFlag(f)
		} else {
			own.AddFlag(f)
		}
	})

	text := flaghelp.List(&own)
	if login.HasFlags() {
		text += "\nLogin Flags:\n" + flaghelp.List(&login)
	}

	return text
}
