package style

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"testing"
)

const (
	diffPackage = "pkg/plan/diff"
	verdictFile = diffPackage + "/verdict.go"
)

// verdictFields are the fields of diff.Change that make up its verdict.
var verdictFields = []string{"Action", "RecordOnly", "Unfinished", "Speculative", "MayReplace"}

// maySetVerdicts lists the functions that assign to a verdict although they are not passes. Each map key is the reason why they may.
var maySetVerdicts = map[string][]string{
	"it builds a new change from an operation that is already planned": {"runchanges.changeOf", "secrets.MissingAtStart", "workingstate.ReplaySteps"},
	"it asks what another action would mean, of a change that no plan gets": {
		"diff.broadeningProperties", "diff.withKept", "planner.Foresee", "workingstate.leavesWithGuarded",
	},
}

const plantedVerdicts = `package planted

import "github.com/slipway-cdk/slipway/pkg/plan/diff"

type row struct{ diff.Change }

func revise(c *diff.Change, all []diff.Change, r row, other struct{ Action diff.Action }) {
	c.Action = diff.ActionUpdate // wrong
	all[0].Speculative = false // wrong
	r.MayReplace = true // wrong
	c.Stateful, c.RecordOnly = true, true // wrong
	_ = &c.Unfinished // wrong
	c.Revise(diff.RevertsDrift)
	c.Stateful = c.MayReplace
	other.Action = c.Action
	all = append(all, diff.Change{Action: diff.ActionDelete})
}
`

// A change may be created with any verdict. After that, only the table of passes may change it.
func TestOnlyThePassesOfTheTableChangeAVerdict(t *testing.T) {
	p := loadProgram(t, plantedVerdicts)
	fields := fieldsOfVerdict(t, p)
	rows := decidingRows(p)

	excepted := map[string]bool{} // true once the exception is needed
	for _, functions := range maySetVerdicts {
		for _, name := range functions {
			excepted[name] = false
		}
	}

	var found []violation
	for function, n := range p.nodes() {
		if name, ok := n.(*ast.Ident); ok && rows[p.Uses[name]] != nil && rows[p.Uses[name]] != name {
			found = append(found, p.violation(n, name.Name+" is a pass, so only its row of the table may run it"))
		}

		setsVerdict := slices.ContainsFunc(writtenBy(n), func(e ast.Expr) bool { return fields[p.object(e)] })
		isPass := rows[function] != nil && p.positions.Position(n.Pos()).Filename == verdictFile
		if !setsVerdict || isPass {
			continue
		}
		if function != nil {
			name := function.Pkg().Name() + "." + function.Name()
			if _, ok := excepted[name]; ok {
				excepted[name] = true
				continue
			}
		}
		found = append(found, p.violation(n, "this changes the verdict of a diff.Change; add a pass to "+verdictFile+" instead"))
	}
	report(t, plantedVerdicts, found)

	for name, needed := range excepted {
		if !needed {
			t.Errorf("%s sets no verdict, want its exception removed", name)
		}
	}
}

// fieldsOfVerdict returns the set of the fields that verdictFields names.
func fieldsOfVerdict(t *testing.T, p *program) map[types.Object]bool {
	t.Helper()
	diff := p.packages[module+diffPackage]
	fields := map[types.Object]bool{}
	for _, name := range verdictFields {
		field, _, _ := types.LookupFieldOrMethod(diff.Scope().Lookup("Change").Type(), true, diff, name)
		if field == nil {
			t.Fatalf("diff.Change has no field %s", name)
		}
		fields[field] = true
	}
	return fields
}

// decidingRows returns the functions that the table lists under the key "decide", each with its name in that row.
func decidingRows(p *program) map[types.Object]*ast.Ident {
	rows := map[types.Object]*ast.Ident{}
	for function, n := range p.nodes() {
		pair, ok := n.(*ast.KeyValueExpr)
		if !ok || function != nil || p.positions.Position(n.Pos()).Filename != verdictFile {
			continue
		}
		if method, ok := pair.Value.(*ast.SelectorExpr); ok && types.ExprString(pair.Key) == "decide" {
			rows[p.object(method)] = method.Sel
		}
	}
	return rows
}

// writtenBy returns the expressions that a node assigns to, or whose address it takes.
func writtenBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Lhs
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			return []ast.Expr{n.X}
		}
	}
	return nil
}
