package command

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// flagAdvice returns the next step after an error in the flags of cmd.
func flagAdvice(cmd *cobra.Command, err error) string {
	help := "`" + cmd.CommandPath() + " --help` lists the flags."
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return help
	}
	typed := unknown.GetSpecifiedName()
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		typed, _, _ = strings.Cut(letters, "=") // This may be a long flag with only one hyphen.
	}
	if similar := similarFlags(cmd, typed); len(similar) > 0 {
		return "Did you mean --" + strings.Join(similar, " or --") + "? " + help
	}
	return help
}

// similarFlags returns up to three flags of cmd that the user may have meant: the one with the same letters, or else those that begin with
// what was typed, or else the closest.
func similarFlags(cmd *cobra.Command, typed string) []string {
	if len(typed) < 2 {
		return nil
	}
	letters := func(name string) []rune { return slices.Sorted(slices.Values([]rune(strings.ToLower(name)))) }
	var names, swapped, longer []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden:
			return
		case slices.Equal(letters(f.Name), letters(typed)):
			swapped = append(swapped, f.Name)
		case strings.HasPrefix(f.Name, typed):
			longer = append(longer, f.Name)
		}
		names = append(names, f.Name)
	})
	if len(swapped) > 0 {
		return swapped[:1]
	}
	slices.SortStableFunc(longer, func(a, b string) int { return len(a) - len(b) })
	closest := template.Closest(typed, names)
	if closest != "" && (len(longer) == 0 || closest == longer[0]) {
		return []string{closest}
	}
	return longer[:min(len(longer), 3)]
}
