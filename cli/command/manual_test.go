package command

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
)

const (
	manualPage  = "../../docs/cli.md"
	manualBegin = "<!-- written by SLIPWAY_TEST_UPDATE=1 go test ./cli/command -run TestTheManualListsCommandsAndFlags -->\n"
	manualEnd   = "<!-- end -->\n"
)

func TestTheManualListsCommandsAndFlags(t *testing.T) {
	page, err := os.ReadFile(manualPage)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, begins := strings.Cut(string(page), manualBegin)
	have, after, ends := strings.Cut(rest, manualEnd)
	if !begins || !ends {
		t.Fatalf("%s has no place for the tables", manualPage)
	}
	want := manualTables(newRoot(commandTree(func(string) string { return "" })))
	switch {
	case have == want:
	case golden.Update():
		if err := os.WriteFile(manualPage, []byte(before+manualBegin+want+manualEnd+after), 0o600); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s has not the commands and flags of today: `SLIPWAY_TEST_UPDATE=1 go test ./cli/command -run %s` writes them", manualPage, t.Name())
	}
}

// manualFlag is a command-line flag as the user manual lists it, with the commands in which the flag has the same meaning.
type manualFlag struct {
	flag     *pflag.Flag
	commands []string
}

// manualTables renders the manual's tables: the commands, the global flags, and each remaining flag with the commands that accept it.
func manualTables(root *cobra.Command) string {
	var b strings.Builder
	var flags []*manualFlag
	b.WriteString("\n### Commands\n\n|Command|Description|\n|-|-|\n")
	visitCommands(root, func(cmd *cobra.Command) {
		fmt.Fprintf(&b, "|`%s`|%s|\n", inCell(strings.TrimSuffix(strings.TrimPrefix(cmd.UseLine(), "slipway "), " [flags]")), cmd.Short)
		name := strings.TrimPrefix(cmd.CommandPath(), "slipway ")
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) { flags = addManualFlag(flags, f, name) })
	})
	b.WriteString("\n### Flags of every command\n\n|Flag|Description|\n|-|-|\n")
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		for _, global := range addManualFlag(nil, f, "") {
			b.WriteString(global.cells() + "\n")
		}
	})
	b.WriteString("\n### Other flags\n\n|Flag|Description|Commands|\n|-|-|-|\n")
	slices.SortStableFunc(flags, func(x, y *manualFlag) int { return strings.Compare(x.flag.Name, y.flag.Name) })
	for _, f := range flags {
		fmt.Fprintf(&b, "%s%s|\n", f.cells(), strings.Join(f.commands, ", "))
	}
	return b.String() + unlistedTable(root) + "\n"
}

func unlistedTable(root *cobra.Command) string {
	var rows []string
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		name := strings.TrimPrefix(cmd.CommandPath(), "slipway ")
		if why := cmd.Annotations[unlisted]; why != "" {
			rows = append(rows, fmt.Sprintf("|`%s`|%s|\n", name, why))
		}
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			for _, why := range f.Annotations[unlisted] {
				// This flag means the same in every command, so its row in the manual's table does not name a command.
				if f.Name == "state-account" {
					rows = append(rows, fmt.Sprintf("|`--%s`|%s|\n", f.Name, why))
				} else {
					rows = append(rows, fmt.Sprintf("|`%s --%s`|%s|\n", name, f.Name, why))
				}
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root)
	slices.Sort(rows)
	return "\n### Unlisted commands and flags\n\nThese work, but the help leaves them out. The `rollout` commands also accept `latest`, or the end of an ID.\n\n" +
		"|Command or flag|Note|\n|-|-|\n" + strings.Join(slices.Compact(rows), "")
}

func inCell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// visitCommands visits the runnable commands, in the order in which the help lists them.
func visitCommands(cmd *cobra.Command, visit func(*cobra.Command)) {
	for _, sub := range cmd.Commands() {
		switch {
		case !isListed(sub) || sub.Name() == "help":
		case sub.HasAvailableSubCommands():
			if sub.Use != sub.Name() { // This command has subcommands, but also takes arguments of its own.
				visit(sub)
			}
			visitCommands(sub, visit)
		default:
			visit(sub)
		}
	}
}

func addManualFlag(flags []*manualFlag, f *pflag.Flag, command string) []*manualFlag {
	// Skip --json, because the page describes it separately for all commands.
	if f.Hidden || f.Annotations[unlisted] != nil || f.Name == "help" || f.Name == "json" {
		return flags
	}
	i := slices.IndexFunc(flags, func(have *manualFlag) bool { return have.flag.Name == f.Name && have.flag.Usage == f.Usage })
	if i < 0 {
		return append(flags, &manualFlag{flag: f, commands: []string{command}})
	}
	flags[i].commands = append(flags[i].commands, command)
	return flags
}

func (f *manualFlag) cells() string {
	value, usage := pflag.UnquoteUsage(f.flag)
	name := "--" + f.flag.Name
	if value != "" {
		name += " " + value
	}
	if once, repeated := strings.CutSuffix(usage, "; may be repeated"); repeated {
		name, usage = name+" …", once
	}
	if f.flag.Shorthand != "" {
		name = "-" + f.flag.Shorthand + ", " + name
	}
	if d := f.flag.DefValue; !slices.Contains([]string{"", "0", "0s", "[]", "false"}, d) {
		usage += " (default " + d + ")"
	}
	return fmt.Sprintf("|`%s`|%s|", inCell(name), inCell(usage))
}

var (
	// advised matches a slipway command in a message, a help text or a page.
	advised = regexp.MustCompile(`(?m)\bslipway ([a-z][a-z-]*)(?: ([a-z][a-z-]*))?`)
	inCode  = regexp.MustCompile("(?ms)^```.*?^```|`[^`\n]+`")
)

func TestAdviceNamesCommandsThatExist(t *testing.T) {
	root := newRoot(commandTree(func(string) string { return "" }))
	seen := 0
	check := func(where, text string) {
		for _, m := range advised.FindAllStringSubmatch(text, -1) {
			if m[1] == "command" || m[1] == "itself" {
				continue // these words follow "slipway" in ordinary sentences, and are not subcommands
			}
			seen++
			cmd, _, err := root.Find([]string{m[1]})
			if err != nil || cmd == root {
				t.Errorf("%s: there is no command %q", where, m[0])
				continue
			}
			if sub, _, err := root.Find(m[1:]); m[2] != "" && cmd.HasAvailableSubCommands() && cmd.Use == cmd.Name() && (err != nil || sub == cmd) {
				t.Errorf("%s: there is no command %q", where, m[0])
			}
		}
	}
	for _, dir := range []string{".", "../../pkg", "../../internal/feature/rollouts", "../../functions", "../../infra"} {
		eachText(t, dir, check)
	}
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, code := range inCode.FindAllString(string(text), -1) {
			check(page, code)
		}
	}
	if seen < 100 {
		t.Errorf("only %d commands were found: the search misses some", seen)
	}
}

// placeholder matches the placeholders in a quoted message, such as STACK.
var placeholder = regexp.MustCompile(`\b(STACK|LOGICALID|OTHER|TYPE|ID|NAME|PROPERTY|MACRO|ACCOUNT|DIRECTORY)\b`)

func TestTheManualQuotesCurrentMessages(t *testing.T) {
	page, err := os.ReadFile("../../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	var texts strings.Builder
	for _, dir := range []string{".", "../../pkg"} {
		eachText(t, dir, func(_, text string) { texts.WriteString(text + "\n") })
	}
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").FindAllStringSubmatch(string(page), -1)
	if len(rows) < 15 {
		t.Errorf("only %d messages were found", len(rows))
	}
	for _, row := range rows {
		for _, part := range placeholder.Split(row[1], -1) {
			if part = strings.Trim(part, " ()"); !strings.Contains(texts.String(), part) {
				t.Errorf("no message has %q, which the manual quotes: %s", part, row[1])
			}
		}
	}
}

// eachText visits the string literals in the source files, excluding tests.
func eachText(t *testing.T, dir string, visit func(where, text string)) {
	t.Helper()
	files := token.NewFileSet()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING {
				visit(files.Position(text.Pos()).String(), text.Value)
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
