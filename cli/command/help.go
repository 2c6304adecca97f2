package command

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpText returns a command's help: its description, examples, subcommands, and flags grouped under headings. It does not use cobra's
// template, because cobra can't group flags and its template functions are global. Streams.Help wraps the lines.
func helpText(cmd *cobra.Command) string {
	if isModesTopic(cmd) {
		return modesHelp(cmd)
	}
	var b strings.Builder
	b.WriteString(description(cmd) + "\n\nUsage\n  ")
	if cmd.HasAvailableSubCommands() && cmd.Use == cmd.Name() {
		b.WriteString(cmd.CommandPath() + " COMMAND [flags]\n")
	} else {
		b.WriteString(cmd.UseLine() + "\n")
	}
	if len(cmd.Aliases) > 0 {
		b.WriteString("\nAliases\n  " + strings.Join(cmd.Aliases, ", ") + "\n")
	}
	b.WriteString(examplesHelp(cmd))
	commandsHelp(&b, cmd)
	flagsHelp(&b, cmd)
	var further []string
	if cmd.HasAvailableSubCommands() {
		further = append(further, "`"+cmd.CommandPath()+" COMMAND --help` describes a command.\n")
	}
	if len(modeFlagsOf(cmd)) > 0 {
		further = append(further, "`slipway help modes` lists more flags for accounts, roles and the sandbox.\n")
	}
	if len(further) > 0 {
		b.WriteString("\n" + strings.Join(further, ""))
	}
	return b.String()
}

// proseBreak matches a line break between two lines of a paragraph. An indented line is not part of a paragraph.
var proseBreak = regexp.MustCompile(`(\S)\n(\S)`)

// description returns a command's description, with each paragraph on one line.
func description(cmd *cobra.Command) string {
	return proseBreak.ReplaceAllString(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short+".")), "$1 $2")
}

func commandsHelp(b *strings.Builder, cmd *cobra.Command) {
	width := 0
	for _, c := range cmd.Commands() {
		if isListed(c) {
			width = max(width, len(c.Name()))
		}
	}

	for _, g := range cmd.Groups() {
		commandsSection(b, g.Title, commandsIn(cmd, g.ID), width)
	}
	ungrouped := slices.DeleteFunc(commandsIn(cmd, ""), func(c *cobra.Command) bool { return c.Name() == "help" })
	commandsSection(b, "Commands", ungrouped, width)
}

// commandsIn returns the listed subcommands of one group.
func commandsIn(cmd *cobra.Command, group string) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return !isListed(c) || c.GroupID != group })
}

// commandsSection writes commands under a title, unless there are none. width is the room for their names.
func commandsSection(b *strings.Builder, title string, commands []*cobra.Command, width int) {
	if len(commands) > 0 {
		b.WriteString("\n" + title + "\n")
	}
	for _, c := range commands {
		fmt.Fprintf(b, "  %-*s   %s\n", width, c.Name(), c.Short)
	}
}

func examplesHelp(cmd *cobra.Command) string {
	if !cmd.HasExample() {
		return ""
	}
	return "\nExamples\n" + strings.Trim(cmd.Example, "\n") + "\n"
}

func flagsHelp(b *strings.Builder, cmd *cobra.Command) {
	headings := []string{everydayHeading, groupSelection, groupRun, groupApp, groupOutput, groupMode, ""}
	sets := map[string]*pflag.FlagSet{}
	collect := func(f *pflag.Flag) {
		if !inHelp(cmd, f) || leftToModesTopic(cmd, f) {
			return
		}
		heading := headingOf(cmd, f)
		if sets[heading] == nil {
			sets[heading] = pflag.NewFlagSet("", pflag.ContinueOnError)
		}
		sets[heading].AddFlag(forHelp(f))
	}
	cmd.LocalFlags().VisitAll(collect)
	cmd.InheritedFlags().VisitAll(collect)
	for _, h := range headings {
		if sets[h] == nil {
			continue
		}
		title := cmp.Or(h, "Other flags")
		b.WriteString("\n" + title + "\n" + sets[h].FlagUsages())
	}
}

// forHelp returns a copy of a flag that pflag describes without clutter.
func forHelp(f *pflag.Flag) *pflag.Flag {
	shown := *f
	if f.Value.Type() == "bool" {
		// Hide the IsBoolFlag method. pflag appends "[=true|false]" to every flag that has this method, which would clutter the help.
		shown.Value = struct{ pflag.Value }{f.Value}
	}
	if f.DefValue == "0s" {
		// pflag leaves a default of "0" out of the help. It does the same for "0s" only if the flag has pflag's own duration type.
		shown.DefValue = "0"
	}
	return &shown
}
