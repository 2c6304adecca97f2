package style

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

// helpKeys are the fields of a command that hold its help. They name commands, but no view completes them.
var helpKeys = []string{"Short", "Long", "Example"}

// nameCommands lists the other files whose texts name a command without advising it.
var nameCommands = []string{
	// help
	"cli/command/help.go", "cli/command/help_short.go", "cli/command/unlisted.go",
	// what a command has done, or shows
	"cli/console/guard.go", "pkg/plan/diff/live.go", "pkg/providers/sdk/s3bucket/read.go", "pkg/store/layout/table.go",
}

// buildReleases lists the only files that may write the arguments of `state rm` and `import`.
var buildReleases = []string{"pkg/engine/internal/planner/rollback_obstacles.go", "pkg/engine/tasks/advice.go", "pkg/resource/addrs/command.go"}

var (
	// spellsCommand matches a command in backquotes, after the word "run", or as the beginning of a text that a value continues.
	spellsCommand = regexp.MustCompile("`slipway\\b|\\b[Rr]un slipway\\b|^slipway( [a-z-]+)+ $")
	takesStacks   = regexp.MustCompile(`^(deploy|destroy|diff|drift|events( prune)?|export|force-unlock|import|logs|migrate|orphan|outputs|plan|` +
		`rehearse|rollback|scrub|state \w+|synth|watch)$`)
)

const plantedAdvice = `package planted

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

type command struct{ Long string }

func Advise(stack addrs.StackRef, runID string) []any {
	destroy := diag.Slipway("destroy").On(stack)
	return []any{
		"Run ` + "`slipway state list`" + `.", // wrong
		"Run slipway doctor.", // wrong
		"slipway runs show " + runID, // wrong
		diag.Slipway("destroy", stack.Name), // wrong
		diag.Slipway("state rm").On(stack), // wrong
		fmt.Errorf("run %s", destroy), // wrong
		plain("Then %s", diag.Say("run ", destroy)), // wrong
		command{Long: "Run slipway doctor."},
		diag.Slipway("destroy", "STACK"),
		diag.Slipway("runs show", runID),
		advising("Run %s.", destroy),
	}
}

func plain(format string, args ...any) string       { return fmt.Sprintf(format, args...) }
func advising(format string, args ...any) diag.Text { return diag.Sayf(format, args...) }
`

// advice finds the places where an advised command lacks its data.
type advice struct {
	*program
	// formatted are the variadic parameters whose values reach package fmt without diag.Sayf.
	formatted map[types.Object]bool
	// help has the texts of the fields in helpKeys.
	help map[ast.Node]bool
}

// follow finds the formatted parameters and the help texts.
func (a advice) follow() {
	for before := -1; before < len(a.formatted); {
		before = len(a.formatted)
		for function, n := range a.nodes() {
			call, isCall := n.(*ast.CallExpr)
			if !isCall || !call.Ellipsis.IsValid() || !a.formats(call) || isOfDiag(function, "Sayf") {
				continue
			}
			if passed := a.object(call.Args[len(call.Args)-1]); passed != nil {
				a.formatted[passed] = true
			}
		}
	}

	for _, n := range a.nodes() {
		if pair, ok := n.(*ast.KeyValueExpr); ok && slices.Contains(helpKeys, types.ExprString(pair.Key)) {
			for part := range ast.Preorder(pair.Value) {
				a.help[part] = true
			}
		}
	}
}

// formats reports whether a call turns its variadic arguments into a plain string.
func (a advice) formats(call *ast.CallExpr) bool {
	signature, ok := a.TypeOf(call.Fun).(*types.Signature)
	if !ok || !signature.Variadic() {
		return false
	}
	last := signature.Params().At(signature.Params().Len() - 1)
	callee := a.callee(call)
	return a.formatted[last] || (callee != nil && callee.Pkg().Path() == "fmt")
}

func isOfDiag(f *types.Func, name string) bool {
	return f != nil && f.Name() == name && f.Pkg().Path() == module+"pkg/lib/diag"
}

func (a advice) carriesCommands(e ast.Expr) bool {
	name := types.TypeString(a.TypeOf(e), (*types.Package).Name)
	return name == "diag.Command" || name == "diag.Text"
}

func (a advice) constant(e ast.Expr) (text string, known bool) {
	if value := a.Types[e].Value; value != nil && value.Kind() == constant.String {
		return constant.StringVal(value), true
	}
	return "", false
}

// pathOf returns the path of a call of diag.Slipway, or "".
func (a advice) pathOf(e ast.Expr) string {
	call, isCall := e.(*ast.CallExpr)
	if !isCall || !isOfDiag(a.callee(call), "Slipway") {
		return ""
	}
	path, _ := a.constant(call.Args[0])
	return path
}

// fault says what is wrong with a node of a file, or returns "".
func (a advice) fault(n ast.Node, file string) string {
	switch n := n.(type) {
	case *ast.BasicLit:
		mayName := a.help[n] || slices.Contains(nameCommands, file)
		text := constant.MakeFromLiteral(n.Value, n.Kind, 0)
		if n.Kind == token.STRING && !mayName && spellsCommand.MatchString(constant.StringVal(text)) {
			return "a message spells a command; pass diag.Slipway(…) as one of its parts"
		}

	case *ast.SelectorExpr:
		path := a.pathOf(n.X)
		releases := path == "state rm" || path == "import"
		if releases && n.Sel.Name == "On" && !slices.Contains(buildReleases, file) {
			return "a message builds a release or an import; use addrs.RemoveCommand or tasks.ImportCommand"
		}

	case *ast.CallExpr:
		if a.formats(n) && slices.ContainsFunc(n.Args, a.carriesCommands) {
			return "a format drops the data of an advised command; use diag.Sayf"
		}
		if takesStacks.MatchString(a.pathOf(n)) && len(n.Args) > 1 {
			if _, isPlaceholder := a.constant(n.Args[1]); !isPlaceholder {
				return "a command gets a stack as an operand; pass it to On"
			}
		}
	}
	return ""
}

func TestAnAdvisedCommandHasItsData(t *testing.T) {
	t.Parallel()
	a := advice{loadProgram(t, plantedAdvice), map[types.Object]bool{}, map[ast.Node]bool{}}
	a.follow()

	var found []violation
	for _, n := range a.nodes() {
		if fault := a.fault(n, a.positions.Position(n.Pos()).Filename); fault != "" {
			found = append(found, a.violation(n, fault))
		}
	}
	report(t, plantedAdvice, found)
}
