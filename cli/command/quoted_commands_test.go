package command

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// hole stands for a part of a message that is only known at run time.
const hole = "\x00"

var (
	// quotedOrBegun also matches a command that a later statement ends.
	quotedOrBegun = regexp.MustCompile("`(slipway [a-z][^`\n]*)(`|$)")
	hasCommands   = regexp.MustCompile("`slipway |diag\\.Slipway")
	formatVerb    = regexp.MustCompile(`%(\[\d\])?[sdqv]`)
)

// messagesIn returns the strings of a Go file, with each concatenation as one, and the commands that it builds, in backquotes.
func messagesIn(path string) (messages []string, _ error) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var collect func(ast.Node) bool
	var text func(ast.Expr) string
	text = func(e ast.Expr) string {
		if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			return text(sum.X) + text(sum.Y)
		}
		if literal, ok := e.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			value, _ := strconv.Unquote(literal.Value) // The parser has accepted it.
			return formatVerb.ReplaceAllString(value, hole)
		}
		ast.Inspect(e, collect)
		return hole
	}
	collect = func(n ast.Node) bool {
		if call, isCall := n.(*ast.CallExpr); isCall {
			if words := builtCommand(call, text); words != nil {
				messages = append(messages, "`"+strings.Join(words, " ")+"`")
				return false
			}
		}

		sum, isSum := n.(*ast.BinaryExpr)
		literal, isLiteral := n.(*ast.BasicLit)
		if (isSum && sum.Op == token.ADD) || (isLiteral && literal.Kind == token.STRING) {
			messages = append(messages, text(n.(ast.Expr)))
			return false
		}
		return true
	}
	ast.Inspect(file, collect)
	return messages, nil
}

// builtCommand returns the words of a call of diag.Slipway and of the methods that follow it, or nil for any other call.
func builtCommand(call *ast.CallExpr, text func(ast.Expr) string) (words []string) {
	method, isMethod := call.Fun.(*ast.SelectorExpr)
	if !isMethod {
		return nil
	}

	if types.ExprString(method) == "diag.Slipway" {
		words = []string{"slipway"}
	} else if receiver, isCall := method.X.(*ast.CallExpr); isCall {
		words = builtCommand(receiver, text)
	}
	if words == nil {
		return nil
	}
	return append(words, collections.Map(call.Args, text)...)
}

// parseQuoted parses a command with the real flags. A hole may be a value, a further word, a flag, a subcommand or nothing.
func parseQuoted(line string) (err error) {
	if !strings.Contains(line, hole) {
		return parseCommand(strings.Fields(line)[1:])
	}
	for _, filling := range []string{"1", " 1", "", "1h", "--all", "approve"} {
		failure := parseQuoted(strings.Replace(line, hole, filling, 1))
		if failure == nil {
			return nil
		}
		if err == nil {
			err = failure
		}
	}
	return err
}

func parseCommand(words []string) error {
	root := newRoot(commandTree(func(string) string { return "" }))
	root.InitDefaultHelpCmd()
	translated := cdkcli.Rewrite(root, words)
	if translated.Refusal != nil {
		return translated.Refusal
	}
	cmd, rest, err := root.Find(translated.Args)
	if err != nil || cmd == root {
		return errors.New("it is not a command")
	}
	if err := cmd.ParseFlags(rest); errors.Is(err, pflag.ErrHelp) || slices.Contains(rest, "--help") {
		return nil
	} else if err != nil {
		return err
	}
	if cmd.HasSubCommands() && !strings.Contains(cmd.Use, " ") && cmd.Flags().NArg() > 0 {
		return fmt.Errorf("%s has no such command", cmd.Name())
	}
	return errors.Join(cmd.ValidateArgs(cmd.Flags().Args()), cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups())
}

// TestInRepoEveryCommandThatAMessageQuotesParses parses each slipway command that the source builds or has in backquotes with the real
// flags, and checks its number of arguments.
func TestInRepoEveryCommandThatAMessageQuotesParses(t *testing.T) {
	t.Parallel()
	where := map[string]string{}
	collect := func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if slices.Contains([]string{"node_modules", ".venv", "testsupport", "tools", "released"}, entry.Name()) && entry.IsDir() {
			return fs.SkipDir
		}
		isGo := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if !isGo && !strings.HasSuffix(path, ".star") {
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil || !hasCommands.Match(source) {
			return err
		}
		messages := []string{formatVerb.ReplaceAllString(string(source), hole)}
		if isGo {
			messages, err = messagesIn(path)
		}
		for _, message := range messages {
			for _, m := range quotedOrBegun.FindAllStringSubmatch(message, -1) {
				if m[2] == "" {
					m[1] += hole
				}
				where[m[1]] = path
			}
		}
		return err
	}
	for _, dir := range []string{"..", "../../pkg", "../../internal", "../../functions"} {
		if err := filepath.WalkDir(dir, collect); err != nil {
			t.Fatal(err)
		}
	}
	for line, path := range where {
		if err := parseQuoted(line); err != nil {
			t.Errorf("%s quotes `%s`: %v", path, strings.ReplaceAll(line, hole, "…"), err)
		}
	}
	if len(where) < 80 {
		t.Errorf("found %d different commands, want at least 80", len(where))
	}
	for _, wrong := range []string{"slipway state rm", "slipway state drop A", "slipway deploy --recreate", "slipway rollback --all-stacks", "slipway undo"} {
		if parseQuoted(wrong) == nil {
			t.Errorf("`%s` parses", wrong)
		}
	}
}
