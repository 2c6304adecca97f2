package command

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// The test goes by the names of the fields, so it also covers the types that embed the environment.
func TestNothingAssignsToTheEnvironment(t *testing.T) {
	const namesake = "bucket.Clock" // This field belongs to storage.Bucket.

	fields := map[string]bool{"Environment": true}
	for field := range reflect.TypeFor[Environment]().Fields() {
		fields[field.Name] = true
	}
	paths, err := filepath.Glob("*.go")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found %d source files: %v", len(paths), err)
	}
	positions := token.NewFileSet()
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			for _, target := range writtenBy(node) {
				if field, ok := target.(*ast.SelectorExpr); ok && fields[field.Sel.Name] && types.ExprString(field) != namesake {
					t.Errorf("%s changes the environment's %s; keep what changes in the type that uses it", positions.Position(field.Pos()), field.Sel.Name)
				}
			}
		}
	}
}

// writtenBy returns the variables that a node assigns to, or whose address it takes.
func writtenBy(node ast.Node) []ast.Expr {
	switch node := node.(type) {
	case *ast.AssignStmt:
		return node.Lhs
	case *ast.UnaryExpr:
		if node.Op == token.AND {
			return []ast.Expr{node.X}
		}
	}
	return nil
}
