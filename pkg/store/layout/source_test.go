package layout

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../../.."

// notProduct lists the source folders that may hard-code S3 object keys. They are this package, the tools and the test helpers. Tests need
// their own copies of the keys, because a test that took them from this package could not detect a wrong key.
var notProduct = []string{
	"pkg/store/layout", "internal/testsupport", "internal/tools", "cli/console/standin",
	"internal/sim", "internal/emulators", "pkg/store/objectstore/objectstoretest",
}

// lookalikes lists, for each source file, the strings that resemble part of an object key but have another purpose.
var lookalikes = map[string][]string{
	// These strings are keys of annotations on command-line flags.
	"cli/command/flags.go":                    {"slipway/json", "slipway/group"},
	"cli/internal/planebuild/build.go":        {"manifest.json"}, // This file belongs to a cloud assembly.
	"cli/internal/cdkcli/options.go":          {"plan.json"},     // This is an example of a saved plan.
	"cli/internal/selftest/app.go":            {"manifest.json"},
	"pkg/setup/teams/callers.go":              {"manifest.json"},
	"pkg/setup/teams/accounts.go":             {"/cdkd/"}, // This string is part of log group names.
	"pkg/setup/planepack/assembly.go":         {"manifest.json"},
	"pkg/app/assembly/manifest.go":            {"manifest.json"},
	"pkg/setup/bootstrap/assembly.go":         {"manifest.json"},
	"pkg/resource/resourcetype/types_logs.go": {"/cdkd/"}, // This string is part of log group names.
	"pkg/resource/resourcetype/sources.go":    {"go-to-k/cdkd/blob/"},
	"pkg/accounts/readonlyrole/policy.go":     {":ssm:*:*:parameter/slipway/*"}, // This string matches the names of SSM parameters.
	"pkg/mode/direct/keys.go":                 {"/slipway/direct/"},             // This string is part of an SSM parameter's name.
	"pkg/asset/image/contents.go":             {"index.json", "manifest.json"},  // These files belong to an image archive.
	"pkg/asset/image/layout.go":               {"/index.json"},                  // This file belongs to an OCI image layout.
}

func TestTheProductTakesItsKeysFromTheTable(t *testing.T) {
	c := newChecker(t)
	visit := func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains(notProduct, name) || d.Name() == "testdata" || d.Name() == "node_modules"):
			return fs.SkipDir
		case path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go"):
			for _, problem := range c.check(t, name, nil) {
				t.Error(problem)
			}
		}
		return nil
	}
	for _, dir := range []string{"cli", "events", "functions", "infra", "internal", "pkg", "statemachine"} {
		if err := fs.WalkDir(os.DirFS(root), dir, visit); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheCheckFindsSpelledKeysAndWrongCalls(t *testing.T) {
	c := newChecker(t)
	for expression, want := range map[string]int{
		`"slipway/claims/" + name`:                  1,
		`arn + "/cdkd/*"`:                           1,
		`fmt.Sprintf("%s/slipway/runs/%s", a, b)`:   1,
		`folder + "/sidecar.json"`:                  1,
		`layout.Wave.Key(id)`:                       1,
		`layout.Plan.Prefix(id, n)`:                 1,
		`layout.Plan.Value(key, "stack")`:           1,
		`layout.Wave.Key(id, n)`:                    0,
		`"slipway/policy.json has your own rules."`: 0,
	} {
		if got := c.check(t, "p.go", "package p; var _ = "+expression); len(got) != want {
			t.Errorf("%s has the problems %q, want %d", expression, got, want)
		}
	}
}

type checker struct {
	// entries maps the Go name of each table entry, such as "State", to the entry.
	entries map[string]*Entry
	// folders is the set of the bucket's top-level folders, and files is the set of the file names in the table.
	folders, files map[string]bool
}

func newChecker(t *testing.T) checker {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "table.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, decl := range file.Decls {
		if group, ok := decl.(*ast.GenDecl); ok && group.Tok == token.VAR {
			for _, spec := range group.Specs {
				names = append(names, spec.(*ast.ValueSpec).Names[0].Name)
			}
		}
	}
	if len(names) != len(table) {
		t.Fatalf("table.go declares %d variables, want one for each of the %d entries", len(names), len(table))
	}
	c := checker{entries: map[string]*Entry{}, folders: map[string]bool{}, files: map[string]bool{}}
	for i, e := range table {
		c.entries[names[i]] = e
		if folder, _, ok := strings.Cut(e.Prefix(), "/"); ok {
			c.folders[folder] = true
		}
		if path.Ext(e.Name()) != "" {
			c.files[e.Name()] = true
		}
	}
	return c
}

// check returns the problems of a Go file. It reads the file if source is nil.
func (c checker) check(t *testing.T, name string, source any) (problems []string) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path.Join(root, name), source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if text := stringOf(node); c.spellsKey(text) && !slices.Contains(lookalikes[name], text) {
			problems = append(problems, fmt.Sprintf("%s: %q spells a key; use an entry of package layout", positions.Position(node.Pos()), text))
		}
		if e := c.misused(node); e != nil {
			problems = append(problems, fmt.Sprintf("%s: the arguments don't fit %s", positions.Position(node.Pos()), e.Pattern))
		}
	}
	return problems
}

func stringOf(node ast.Node) string {
	literal, ok := node.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return ""
	}
	text, _ := strconv.Unquote(literal.Value) // the parser has already validated the literal
	return text
}

// spellsKey reports whether text looks like a hard-coded key. It ignores messages, import paths and links.
func (c checker) spellsKey(text string) bool {
	if strings.Contains(text, " ") || strings.Contains(text, "github.com/") {
		return false
	}
	parts := strings.Split(text, "/")
	last := len(parts) - 1
	return c.files[parts[last]] || slices.ContainsFunc(parts[:last], func(part string) bool { return c.folders[part] })
}

// misused checks a call such as layout.Plan.Key(id). It returns the entry if the arguments don't match the entry's variables.
func (c checker) misused(node ast.Node) *Entry {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return nil
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	name, ok := strings.CutPrefix(types.ExprString(method.X), "layout.")
	e := c.entries[name]
	if !ok || e == nil {
		return nil
	}
	fits := true
	switch method.Sel.Name {
	case "Key":
		fits = len(call.Args) == len(e.pattern.variables)
	case "Prefix":
		fits = len(call.Args) <= len(e.pattern.variables)
	case "Value":
		fits = e.Value(example(e, nil), stringOf(call.Args[1])) != ""
	}
	if fits {
		return nil
	}
	return e
}
