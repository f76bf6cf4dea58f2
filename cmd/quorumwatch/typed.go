package main

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// This file lets all commands understand what people type, where the flag parser would not.

// acceptDays lets every flag for a duration take days, in a command and all below it.
func acceptDays(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() != "duration" {
			return
		}

		f.Value = durationWithDays{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // The help omits only this zero of a type that pflag does not know.
		}
	})

	for _, sub := range cmd.Commands() {
		acceptDays(sub)
	}
}

// durationWithDays wraps the pflag.Value of a duration.
type durationWithDays struct{ pflag.Value }

func (v durationWithDays) Set(text string) error {
	d, err := input.ParseDuration(text)
	if err != nil {
		return err
	}

	return v.Value.Set(d.String())
}

// siteValue matches the beginning of a value of --site: a:3 or a=pve1.
var siteValue = regexp.MustCompile(`^[^-/:=][^/:=]*(:\d+(,|$)|=)`)

// repeatSiteFlag turns "--site a:3 b:3" into "--site a:3 --site b:3". A file is not named like a site.
func repeatSiteFlag(args []string) []string {
	out := make([]string, 0, len(args))
	afterSite := false

	for i, arg := range args {
		switch {
		case i > 0 && args[i-1] == "--site", strings.HasPrefix(arg, "--site="):
			afterSite = true
		case afterSite && siteValue.MatchString(arg):
			out = append(out, "--site")
		default:
			afterSite = false
		}
		out = append(out, arg)
	}

	return out
}
