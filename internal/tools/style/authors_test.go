package style

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

const requestPackage = "pkg/engine/request"

// author is one of those who decide the fields of a request.
type author struct {
	// groups are the structs in request.Request and request.Stack that the author writes.
	groups []string
	// code lists the directories and files that act as the author.
	code []string
}

// authors says who writes which group. Package request may write all of them, because it derives one request from another.
var authors = []author{
	// The caller.
	{[]string{"Submitted", "StackSubmitted"}, []string{
		"cli/command/migrate_check_access.go", "pkg/controlplane/schedule", "pkg/engine/commands/migration/check_stacks.go", "pkg/engine/submit",
		"pkg/engine/revert", "pkg/mode/inprocess", "pkg/rollout/durable",
	}},
	// The parent of a nested stack.
	{[]string{"StackSubmitted"}, []string{
		"pkg/engine/commands/draft/nested.go", "pkg/engine/internal/nested/request.go", "pkg/engine/internal/planner/nested.go",
		"pkg/engine/internal/planner/nested_rollback.go",
	}},
	// A migration, which describes the stack that CloudFormation has deployed.
	{[]string{"StackSubmitted"}, []string{
		"pkg/engine/commands/migration/check.go", "pkg/engine/commands/migration/deployed.go",
	}},
	// Admission.
	{[]string{"Admitted", "StackAdmitted"}, []string{
		"pkg/controlplane/admission", "pkg/controlplane/rollouthost/admitter.go", "pkg/engine/run/admit.go",
	}},
	// The deployment.
	{[]string{"Assigned", "StackAssigned"}, []string{"pkg/engine/internal/scheduler", "pkg/engine/run"}},
	// The planner.
	{[]string{"Planned", "StackPlanned"}, []string{"pkg/engine/internal/planner"}},
}

// narrowedCopies lists the files that change one field in the copy of a stack in an assettrust.Case, to select the assets that are judged.
// No request gets that copy.
var narrowedCopies = map[string]string{
	"pkg/engine/internal/nested/source_trust.go":  "AssetUses",
	"pkg/engine/internal/planner/assets_trust.go": "AssetUses",
}

// sharedFields lists the fields that are in no group, because they have several authors.
var sharedFields = map[string]string{
	"Request": "Version RunID Command Of Options Stacks Assets Moves PlanRun ShowPlan ShownIn Unreviewed Audit After",
	"Stack":   "StackRef DisplayName AccountPrefix Label Role DependsOn Part",
}

const plantedWrites = `package planted

import "github.com/slipway-cdk/slipway/pkg/engine/request"

type opened struct{ request.Stack }

func write(req *request.Request, o opened) {
	req.Caller = "me" // wrong
	req.RunID, req.Salt = "", "" // wrong
	req.Width++ // wrong
	req.Planned = request.Planned{} // wrong
	req.Images["a"] = "" // wrong
	req.Stacks[0].Approval.Seconds = 1 // wrong
	*req.Stacks[0].ExpectedState = "" // wrong
	o.Unchanged = true // wrong
	delete(o.Tags, "a") // wrong
	_ = &req.Slots // wrong
	_ = request.Admitted{From: "key"} // wrong
	_ = request.Request{Admitted: req.Admitted} // wrong
	req.RunID = req.Caller
	_ = request.Stack{DisplayName: o.TemplateKey}
	map[string]bool{}[req.Root] = true
}
`

func TestOnlyItsAuthorWritesAGroupOfARequest(t *testing.T) {
	p := loadProgram(t, plantedWrites)
	groups := groupsOfFields(t, p.packages[module+requestPackage])

	var found []violation
	needed := map[string]bool{}
	for _, n := range p.nodes() {
		for _, field := range p.writtenFields(n) {
			group := groups[field]
			file := p.positions.Position(n.Pos()).Filename
			if group == "" || within(file, requestPackage) {
				continue
			}

			if code := authorAt(file, group); code != "" {
				needed[code] = true
			} else if narrowedCopies[file] == field.Name() {
				needed[file] = true
			} else {
				found = append(found, p.violation(n, "this code writes "+field.Name()+", but is not an author of request."+group))
			}
		}
	}
	report(t, plantedWrites, found)

	listed := slices.Collect(maps.Keys(narrowedCopies))
	for _, a := range authors {
		listed = append(listed, a.code...)
	}
	for _, code := range listed {
		if !needed[code] {
			t.Errorf("%s writes no group of a request, want it removed from the list", code)
		}
	}
}

// groupsOfFields returns the group of each field of a request and its stacks. The field that embeds a group belongs to it too. It fails
// the test for a field that is neither in a group nor shared.
func groupsOfFields(t *testing.T, request *types.Package) map[*types.Var]string {
	t.Helper()
	groups := map[*types.Var]string{}
	for name, shared := range sharedFields {
		for field := range request.Scope().Lookup(name).Type().Underlying().(*types.Struct).Fields() {
			if slices.Contains(strings.Fields(shared), field.Name()) {
				continue
			}
			if !slices.ContainsFunc(authors, func(a author) bool { return slices.Contains(a.groups, field.Name()) }) {
				t.Errorf("request.%s.%s has no author, want it in the group of the one who decides it", name, field.Name())
				continue
			}

			groups[field] = field.Name()
			for inner := range field.Type().Underlying().(*types.Struct).Fields() {
				groups[inner] = field.Name()
			}
		}
	}
	return groups
}

// authorAt returns the entry in authors that allows a file to write a group, or "".
func authorAt(file, group string) string {
	for _, a := range authors {
		i := slices.IndexFunc(a.code, func(code string) bool { return within(file, code) })
		if i >= 0 && slices.Contains(a.groups, group) {
			return a.code[i]
		}
	}
	return ""
}

// writtenFields returns the fields that a node changes, wholly or in part, or whose address it takes. It does not follow a map, slice or
// pointer that was copied into a variable.
func (p *program) writtenFields(n ast.Node) (fields []*types.Var) {
	var targets []ast.Expr
	switch n := n.(type) {
	case *ast.AssignStmt:
		targets = n.Lhs
	case *ast.IncDecStmt:
		targets = []ast.Expr{n.X}
	case *ast.KeyValueExpr:
		if key, ok := n.Key.(*ast.Ident); ok {
			targets = []ast.Expr{key}
		}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			targets = []ast.Expr{n.X}
		}
	case *ast.CallExpr:
		if slices.Contains([]string{"clear", "copy", "delete", "maps.Copy", "maps.DeleteFunc"}, types.ExprString(n.Fun)) {
			targets = n.Args[:1]
		}
	}

	for _, target := range targets {
		for e := target; e != nil; e = containerOf(e) {
			if field, ok := p.object(e).(*types.Var); ok && field.IsField() {
				fields = append(fields, field)
			}
		}
	}
	return fields
}

// containerOf returns the x of x.f, x[i] or *x. It returns nil for any other expression.
func containerOf(e ast.Expr) ast.Expr {
	switch e := ast.Unparen(e).(type) {
	case *ast.SelectorExpr:
		return e.X
	case *ast.IndexExpr:
		return e.X
	case *ast.StarExpr:
		return e.X
	}
	return nil
}
