package main

import (
	"io"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// tellMonitoring writes an error as the result of a monitoring plug-in, and reports whether the command line asks for one.
// Monitoring reads only standard output.
func tellMonitoring(w io.Writer, args []string, err error) bool {
	checkmk := hasSwitch(args, "checkmk")
	if !checkmk && !hasSwitch(args, "nagios") {
		return false
	}

	var message strings.Builder
	printError(&message, err)

	result := text.PluginOutput{Checkmk: checkmk, Status: whatif.Unknown}
	for line := range strings.Lines(message.String()) {
		result.Details = append(result.Details, strings.TrimPrefix(line, "quorumwatch: "))
	}
	result.First = result.Details[0] // Write may shorten it, so the details have it too.

	_ = result.Write(w) // The exit status remains.
	return true
}

// hasSwitch reports whether a command line turns a flag on. The parser of flags cannot tell, since it stops at a mistake.
func hasSwitch(args []string, name string) (on bool) {
	for _, arg := range args {
		switch flag, value, hasValue := strings.Cut(arg, "="); {
		case arg == "--":
			return on
		case flag == "--"+name && hasValue:
			on, _ = strconv.ParseBool(value)
		case flag == "--"+name:
			on = true
		}
	}
	return on
}
