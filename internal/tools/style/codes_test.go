package style

import (
	"go/ast"
	"go/constant"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

var wellFormedCode = regexp.MustCompile(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`)

const plantedCodes = `package planted

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func Problems() []any {
	return []any{
		diag.Diagnostic{Code: "fine", Summary: "s"},
		diag.Diagnostic{Summary: "s"}, // wrong
		diag.Diagnostics{{Summary: "s"}}, // wrong
		&runlog.Failure{Summary: "s"}, // wrong
		&runlog.Failure{Code: "NotSnakeCase"}, // wrong
		diag.Errorf("s", "d"), // wrong
		diag.Errorf("s", "d").WithCode("fine"),
		diag.Errorf("s", "d").WithCode(""), // wrong
		refusal("fine"),
		refusal("two words"), // wrong
		diag.Diagnostic{Stack: "only formatted"}.Where(),
		shared(),
	}
}

func refusal(code string) diag.Diagnostic { return diag.Diagnostic{Code: code} }

type rule struct {
	code  string
	judge func() diag.Diagnostics
}

func (r rule) Judge() diag.Diagnostics { return r.judge().WithCode(r.code) }

var Rules = []rule{
	{code: "fine", judge: onlyInRule},
	{code: "not-fine", judge: shared}, // wrong
}

func onlyInRule() diag.Diagnostics { return helper() }
func helper() diag.Diagnostics     { return diag.Errorf("s", "d") }
func shared() diag.Diagnostics     { return diag.Errorf("s", "d") } // wrong
`

func TestEveryDiagnosticAndFailureHasACode(t *testing.T) {
	t.Parallel()
	p := loadProgram(t, plantedCodes)
	holders, found := p.checkCodes()
	found = append(found, p.missingCodes(holders)...)
	report(t, plantedCodes, found)
}

// codeField returns the field Code if the type is diag.Diagnostic or runlog.Failure, and otherwise nil.
func codeField(t types.Type) types.Object {
	if t == nil || !slices.Contains([]string{module + "pkg/lib/diag.Diagnostic", module + "pkg/store/runlog.Failure"}, types.Unalias(t).String()) {
		return nil
	}
	field, _, _ := types.LookupFieldOrMethod(t, false, nil, "Code")
	return field
}

// checkCodes finds the holders of codes: the fields Code, and the variables, parameters and private fields whose values end up in those.
// It reports each constant that is given to a holder and is not in snake_case.
func (p *program) checkCodes() (holders map[types.Object]bool, found []violation) {
	given := map[types.Object][]ast.Expr{}
	for _, n := range p.nodes() {
		for target, value := range p.assignments(n) {
			given[target] = append(given[target], value)
		}
	}
	holders = map[types.Object]bool{}
	var hold func(types.Object)
	var check func(ast.Expr)
	hold = func(o types.Object) {
		if !holders[o] {
			holders[o] = true
			for _, value := range given[o] {
				check(value)
			}
		}
	}
	check = func(e ast.Expr) {
		call, _ := e.(*ast.CallExpr)
		v, _ := p.object(e).(*types.Var)
		switch value := p.Types[e].Value; {
		case value != nil && !wellFormedCode.MatchString(constant.StringVal(value)):
			found = append(found, p.violation(e, "the code "+value.String()+" is not in snake_case"))
		case call != nil && types.ExprString(call.Fun) == "cmp.Or":
			check(call.Args[len(call.Args)-1])
		case v != nil && !v.Exported():
			hold(v.Origin())
		}
	}
	hold(codeField(p.packages[module+"pkg/lib/diag"].Scope().Lookup("Diagnostic").Type()))
	hold(codeField(p.packages[module+"pkg/store/runlog"].Scope().Lookup("Failure").Type()))
	return holders, found
}

// missingCodes reports the diagnostics and failures that are built without a code, unless they are sure to get one. They are if they are
// built in an expression that gives a code, or in a function that only such expressions lead to.
func (p *program) missingCodes(holders map[types.Object]bool) (found []violation) {
	type site struct {
		function *types.Func
		node     ast.Node
	}
	var bare []site
	users := map[*types.Func][]*types.Func{} // the functions that use a function without giving a code
	used := map[*types.Func]bool{}
	covered := map[ast.Node]bool{}
	for function, n := range p.nodes() {
		if inner := p.givesCodeTo(n, holders); inner != nil {
			for below := range ast.Preorder(inner) {
				covered[below] = true
			}
		}
		if id, ok := n.(*ast.Ident); ok {
			if f, ok := p.Uses[id].(*types.Func); ok {
				used[f.Origin()] = true
				if !covered[n] {
					users[f.Origin()] = append(users[f.Origin()], function)
				}
			}
		}
		if !covered[n] && p.lacksCode(n) {
			bare = append(bare, site{function, n})
		}
	}
	var escapes func(f *types.Func, seen map[*types.Func]bool) bool
	escapes = func(f *types.Func, seen map[*types.Func]bool) bool {
		if seen[f] {
			return false
		}
		seen[f] = true
		return !used[f] || f.Exported() || slices.ContainsFunc(users[f], func(user *types.Func) bool { return escapes(user, seen) })
	}
	for _, s := range bare {
		if escapes(s.function, map[*types.Func]bool{}) && (s.function == nil || s.function.FullName() != module+"pkg/lib/diag.Errorf") {
			found = append(found, p.violation(s.node, "this has no code; set Code, or call WithCode"))
		}
	}
	return found
}

// givesCodeTo returns the expression whose diagnostics need no code of their own because of n, or nil. That is the receiver of WithCode, a
// literal that is only formatted, or a row of a table with a code, such as a rule of the planner.
func (p *program) givesCodeTo(n ast.Node, holders map[types.Object]bool) ast.Node {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if _, literal := n.X.(*ast.CompositeLit); n.Sel.Name == "WithCode" || (literal && codeField(p.TypeOf(n.X)) != nil) {
			return n.X
		}
	case *ast.CompositeLit:
		if codeField(p.TypeOf(n)) == nil && p.setsField(n, func(field types.Object) bool { return holders[field] }) {
			return n
		}
	}
	return nil
}

// lacksCode reports whether a node builds a diagnostic or a failure without a code. The zero value is not one.
func (p *program) lacksCode(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		f := p.callee(n)
		return f != nil && f.FullName() == module+"pkg/lib/diag.Errorf"
	case *ast.CompositeLit:
		code := codeField(p.TypeOf(n))
		return code != nil && len(n.Elts) > 0 && !p.setsField(n, func(field types.Object) bool { return field == code })
	}
	return false
}

func (p *program) setsField(literal *ast.CompositeLit, wanted func(types.Object) bool) bool {
	for field := range p.assignments(literal) {
		if wanted(field) {
			return true
		}
	}
	return false
}
