package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpWidth is where flag descriptions wrap.
const helpWidth = 100

// helpText returns a command's help: its description, examples, subcommands, and flags grouped under headings. It does not use cobra's
// template, because cobra can't group flags and its template functions are global.
func helpText(cmd *cobra.Command) string {
	var b strings.Builder
	text := cmp.Or(cmd.Long, cmd.Short+".")
	b.WriteString(strings.TrimSpace(text) + "\n\nUsage\n  ")
	if cmd.HasAvailableSubCommands() && cmd.Use == cmd.Name() {
		b.WriteString(cmd.CommandPath() + " COMMAND [flags]\n")
	} else {
		b.WriteString(cmd.UseLine() + "\n")
	}
	if len(cmd.Aliases) > 0 {
		b.WriteString("\nAliases\n  " + strings.Join(cmd.Aliases, ", ") + "\n")
	}
	if cmd.HasExample() {
		b.WriteString("\nExamples\n" + strings.Trim(cmd.Example, "\n") + "\n")
	}
	commandsHelp(&b, cmd)
	flagsHelp(&b, cmd)
	if cmd.HasAvailableSubCommands() {
		b.WriteString("\n`" + cmd.CommandPath() + " COMMAND --help` describes a command.\n")
	}
	return b.String()
}

func commandsHelp(b *strings.Builder, cmd *cobra.Command) {
	width := 0
	for _, c := range cmd.Commands() {
		if isListed(c) {
			width = max(width, len(c.Name()))
		}
	}
	section := func(title string, belongs func(*cobra.Command) bool) {
		first := true
		for _, c := range cmd.Commands() {
			if !isListed(c) || !belongs(c) {
				continue
			}
			if first {
				b.WriteString("\n" + title + "\n")
				first = false
			}
			b.WriteString("  " + c.Name() + strings.Repeat(" ", width-len(c.Name())+3) + c.Short + "\n")
		}
	}
	for _, g := range cmd.Groups() {
		section(g.Title, func(c *cobra.Command) bool { return c.GroupID == g.ID })
	}
	section("Commands", func(c *cobra.Command) bool { return c.GroupID == "" && c.Name() != "help" })
}

func flagsHelp(b *strings.Builder, cmd *cobra.Command) {
	headings := []string{everydayHeading, groupSelection, groupRun, groupApp, groupOutput, groupMode, ""}
	sets := map[string]*pflag.FlagSet{}
	collect := func(f *pflag.Flag) {
		if !inHelp(cmd, f) {
			return
		}
		heading := headingOf(cmd, f)
		if sets[heading] == nil {
			sets[heading] = pflag.NewFlagSet("", pflag.ContinueOnError)
		}
		shown := *f
		if f.Value.Type() == "bool" {
			// Hide the IsBoolFlag method. pflag appends "[=true|false]" to every flag that has this method, which would clutter the help.
			shown.Value = struct{ pflag.Value }{f.Value}
		}
		if f.DefValue == "0s" {
			// pflag leaves a default of "0" out of the help. It does the same for "0s" only if the flag has pflag's own duration type.
			shown.DefValue = "0"
		}
		sets[heading].AddFlag(&shown)
	}
	cmd.LocalFlags().VisitAll(collect)
	cmd.InheritedFlags().VisitAll(collect)
	for _, h := range headings {
		if sets[h] == nil {
			continue
		}
		title := cmp.Or(h, "Other flags")
		b.WriteString("\n" + title + "\n" + strings.TrimRight(sets[h].FlagUsagesWrapped(helpWidth), "\n") + "\n")
	}
}
