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

	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
)

const flagsPageHead = `<!-- written by SLIPWAY_TEST_UPDATE=1 go test ./cli/command -run TestInRepoTheManualListsCommandsAndFlags -->

# Commands and flags

This page is generated from the program's help. See also [Selecting stacks and resources](selection.md) and [Settings](settings.md).
` + "`RUN` is the ID of a run, or a stack, which means its current or latest run. `ROLLOUT` is the ID of a rollout, or its last digits. " +
	"A command that takes a `ROLLOUT` also takes [`latest`](selection.md#runs-and-rollouts).\n" +
	"A flag with `…` can be repeated. A duration looks like `45s`, `10m` or `1d12h`. `ls` is short for `list`. Every command that prints something takes `--json`.\n"

func TestInRepoTheManualListsCommandsAndFlags(t *testing.T) {
	golden.Check(t, "../../docs/reference/flags.md", flagsPageHead+manualTables(Tree()))
}

// manualFlag is a command-line flag as the user manual lists it, with the commands in which the flag has the same meaning.
type manualFlag struct {
	flag     *pflag.Flag
	commands []string
}

const flagTableHead = "\n|Flag|Description|\n|-|-|\n"

// manualTables renders the manual's tables: the flags that commands share, each command with its own flags, and what the help leaves out.
func manualTables(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("\n## Flags of every command\n" + flagTableHead)
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if inHelp(root, f) {
			b.WriteString(flagCells(f) + "\n")
		}
	})
	deploy := commandAt(root, "deploy")
	shared, appFlags := manualRows(deploy)
	b.WriteString("\n## Flags of the app\n" + flagTableHead + strings.Join(appFlags, ""))
	visitCommands(root, func(cmd *cobra.Command) {
		name := commandName(cmd)
		fmt.Fprintf(&b, "\n## slipway %s\n\n`%s`: %s.\n", name, strings.TrimSuffix(cmd.UseLine(), " [flags]"), cmd.Short)
		rows, ofApp := manualRows(cmd)
		if suggest.TakesApp(cmd) {
			b.WriteString("It takes the [flags of the app](#flags-of-the-app).\n")
		}
		rows = append(rows, without(ofApp, appFlags)...)
		if sentence := borrowsFromDeploy[name]; sentence != "" {
			b.WriteString(sentence + "\n")
			rows = without(rows, shared)
		}
		if len(rows) > 0 {
			b.WriteString(flagTableHead + strings.Join(rows, ""))
		}
	})
	return b.String() + unlistedTables(root)
}

const takesPlanFlags = "It also takes the flags of [`deploy`](#slipway-deploy) that determine what is deployed."

// borrowsFromDeploy has the sentence that stands for the flags which a command shares with deploy.
var borrowsFromDeploy = map[string]string{
	"plan": takesPlanFlags, "rehearse": takesPlanFlags,
	"watch": "It also takes the flags of [`deploy`](#slipway-deploy), except `--detach` and `--plan`.",
}

func without(rows, others []string) []string {
	return slices.DeleteFunc(rows, func(row string) bool { return slices.Contains(others, row) })
}

// manualRows returns the table rows of the flags in a command's help. The flags that control the app are returned separately.
func manualRows(cmd *cobra.Command) (own, ofApp []string) {
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		switch {
		case !inHelp(cmd, f) || f.Name == "help" || f.Name == "json": // The page mentions --json for all commands.
		case slices.Contains(f.Annotations[flagGroup], groupApp):
			ofApp = append(ofApp, flagCells(f)+"\n")
		default:
			own = append(own, flagCells(f)+"\n")
		}
	})
	return own, ofApp
}

// unlistedTables renders the commands and flags that the help leaves out.
func unlistedTables(root *cobra.Command) string {
	var commands strings.Builder
	var flags []*manualFlag
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !inHelp(root, f) {
			flags = addManualFlag(flags, f, "all")
		}
	})
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if why := cmd.Annotations[unlisted]; why != "" {
			fmt.Fprintf(&commands, "|`%s`|%s|\n", commandName(cmd), why)
		}
		if !isListed(cmd) {
			return
		}
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			if !inHelp(cmd, f) && f.Name != "ci" { // Every command has --ci, and cdk-flags.md describes it once.
				flags = addManualFlag(flags, f, commandName(cmd))
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(root)
	slices.SortStableFunc(flags, func(x, y *manualFlag) int { return strings.Compare(x.flag.Name, y.flag.Name) })
	text := "\n## Unlisted commands and flags\n\nThe help leaves these flags out. They work, but something else has superseded them, or they exist for " +
		"[scripts that were written for cdk](cdk-flags.md), for [cdkd](cdkd.md), or for the state of an earlier release.\n\n|Flag|Description|Commands|\n|-|-|-|\n"
	for _, f := range flags {
		text += flagCells(f.flag) + strings.Join(f.commands, ", ") + "|\n"
	}
	return text + "\nThis command works too.\n\n|Command|Note|\n|-|-|\n" + commands.String()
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
	i := slices.IndexFunc(flags, func(have *manualFlag) bool { return have.flag.Name == f.Name && have.flag.Usage == f.Usage })
	if i < 0 {
		return append(flags, &manualFlag{flag: f, commands: []string{command}})
	}
	flags[i].commands = append(flags[i].commands, command)
	return flags
}

func flagCells(f *pflag.Flag) string {
	value, usage := pflag.UnquoteUsage(f)
	name := "--" + f.Name
	if value != "" {
		name += " " + value
	}
	if once, repeated := strings.CutSuffix(usage, "; may be repeated"); repeated {
		name, usage = name+" …", once
	}
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if d := f.DefValue; !slices.Contains([]string{"", "0", "0s", "[]", "false"}, d) {
		usage += " (default " + d + ")"
	}
	return fmt.Sprintf("|`%s`|%s|", inCell(name), inCell(usage))
}

var (
	// advised matches a slipway command in a message, a help text or a page.
	advised = regexp.MustCompile(`(?m)\bslipway ([a-z][a-z-]*)(?: ([a-z][a-z-]*))?`)
	inCode  = regexp.MustCompile("(?ms)^```.*?^```|`[^`\n]+`")
)

func TestInRepoAdviceNamesCommandsThatExist(t *testing.T) {
	root := newRoot(commandTree(func(string) string { return "" }))
	root.InitDefaultHelpCmd()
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
	for _, dir := range []string{".", "../../pkg", "../../pkg/rollout", "../../functions", "../../infra"} {
		eachText(t, dir, check)
	}
	for _, page := range manualPages(t) {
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

// manualPages returns the paths of the README and of all pages under docs.
func manualPages(t *testing.T) []string {
	t.Helper()
	pages := []string{"../../README.md"}
	for _, pattern := range []string{"../../docs/*.md", "../../docs/*/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	if len(pages) < 20 {
		t.Fatalf("only %d pages were found", len(pages))
	}
	return pages
}

func TestInRepoThePageForScriptsNamesCodesAndFlagsThatExist(t *testing.T) {
	page, err := os.ReadFile("../../docs/scripts.md")
	if err != nil {
		t.Fatal(err)
	}
	literals := map[string]bool{}
	for _, dir := range []string{".", "../internal", "../../pkg", "../../internal"} {
		eachText(t, dir, func(_, text string) { literals[strings.Trim(text, `"`)] = true })
	}
	_, section, _ := strings.Cut(string(page), "## Diagnostic codes")
	section, _, _ = strings.Cut(section, "\n## ")
	codes := regexp.MustCompile("`([a-z]+(?:_[a-z]+)+)`").FindAllStringSubmatch(section, -1)
	if len(codes) < 10 {
		t.Errorf("only %d codes were found", len(codes))
	}
	for _, code := range codes {
		if !literals[code[1]] {
			t.Errorf("no diagnostic has the code %s", code[1])
		}
	}
	flags := map[string]bool{}
	visitCommands(newRoot(commandTree(func(string) string { return "" })), func(cmd *cobra.Command) {
		for _, set := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			set.VisitAll(func(f *pflag.Flag) { flags["--"+f.Name] = true })
		}
	})
	for _, flag := range regexp.MustCompile(`--[a-z][a-z-]+`).FindAllString(string(page), -1) {
		if !flags[flag] {
			t.Errorf("no command has the flag %s", flag)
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
