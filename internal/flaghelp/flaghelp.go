// Package flaghelp lists flags for --help.
package flaghelp

import "github.com/spf13/pflag"

// List returns the usage of flags in 100 columns. A switch is shown as people type it, without pflag's "[=true|false]".
func List(flags *pflag.FlagSet) string {
	const columns = 100

	var shown pflag.FlagSet
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // This hides the method IsBoolFlag.
		}
		shown.AddFlag(&plain)
	})

	return shown.FlagUsagesWrapped(columns)
}
