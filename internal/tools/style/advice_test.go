package style

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// mayPasteStacks lists the files whose callers pass them a whole address.
var mayPasteStacks = []string{"pkg/state/handover.go", "pkg/state/locked.go"}

// spellReleases lists the only files that may write the arguments of `state rm` and `import`.
var spellReleases = []string{"pkg/engine/tasks/advice.go", "pkg/resource/addrs/command.go"}

// In the text of a message, these stand for a call of addrs.InCommand, and for any other value that is only known at run time.
const address, pasted = "\x01", "\x00"

var (
	pastesStack = regexp.MustCompile(`slipway (deploy|destroy|diff|drift|events( prune)?|export|force-unlock|import|logs|migrate|orphan|outputs|plan|` +
		`rehearse|rollback|scrub|state \w+|synth|watch)( --(abort|check|dry-run|exclusively|force|from-state|revert))* ?` + pasted)
	spellsRelease = regexp.MustCompile(`slipway (state rm|import) ` + address)
	formatVerb    = regexp.MustCompile(`%(\[\d\])?[sqv]`)
)

// textOf returns the text of a string literal or of a concatenation.
func textOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return textOf(e.X) + textOf(e.Y)
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // Another literal has no text.
		return formatVerb.ReplaceAllString(text, pasted)
	case *ast.CallExpr:
		if name := types.ExprString(e.Fun); name == "addrs.InCommand" || name == "InCommand" {
			return address
		}
	}
	return pasted
}

// commandsMatching returns the literals and concatenations below root whose text matches.
func commandsMatching(root ast.Node, pattern *regexp.Regexp) (found []ast.Node) {
	for n := range ast.Preorder(root) {
		switch n.(type) {
		case *ast.BinaryExpr, *ast.BasicLit:
			if pattern.MatchString(textOf(n.(ast.Expr))) && (len(found) == 0 || found[len(found)-1].End() < n.End()) {
				found = append(found, n)
			}
		}
	}
	return found
}

func TestNoMessagePastesAStackIntoACommand(t *testing.T) {
	t.Parallel()
	eachFile(t, func(path string, positions *token.FileSet, file *ast.File) {
		isProduct := isShipped(path)
		if !isProduct || slices.Contains(mayPasteStacks, path) {
			return
		}
		for _, n := range commandsMatching(file, pastesStack) {
			t.Errorf("%s pastes a stack into a command, want it concatenated from addrs.InCommand", positions.Position(n.Pos()))
		}
		for _, n := range commandsMatching(file, spellsRelease) {
			if !slices.Contains(spellReleases, path) {
				t.Errorf("%s spells a release or an import, want a function of %s", positions.Position(n.Pos()), strings.Join(spellReleases, " or "))
			}
		}
	})
	for source, want := range map[string]bool{
		`"Run slipway destroy " + s.Name + "."`:              true,
		`"slipway migrate --check " + name`:                  true,
		`fmt.Sprintf("slipway state show %s", name)`:         true,
		`"Run slipway destroy " + addrs.InCommand(s) + "."`:  false,
		`"slipway destroy --group " + name + " removes it."`: false,
	} {
		e, err := parser.ParseExpr(source)
		if err != nil || (len(commandsMatching(e, pastesStack)) > 0) != want {
			t.Errorf("%s pastes a stack: want %v (%v)", source, want, err)
		}
	}
}
