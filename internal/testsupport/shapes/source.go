package shapes

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

const module = "github.com/slipway-cdk/slipway/"

// inCheckout resolves a path relative to the root of the repository.
func inCheckout(t testing.TB, path string) string { return filepath.Join(testfiles.Root(t), path) }

// source holds what reflection can't say about a Go type: the comments of its fields and the values of its constants. Both are read from
// the source code.
type source struct {
	comments  map[string]string
	constants []any
}

// parsed caches the field comments and constants of each package's Go types. It is keyed by the package's directory.
var parsed sync.Map

func sourceOf(t testing.TB, of reflect.Type) source {
	dir, ours := strings.CutPrefix(of.PkgPath(), module)
	if !ours {
		return source{}
	}
	types, known := parsed.Load(dir)
	if !known {
		types, _ = parsed.LoadOrStore(dir, parse(t, dir))
	}
	name, _, _ := strings.Cut(of.Name(), "[")
	return types.(map[string]source)[name]
}

func parse(t testing.TB, dir string) map[string]source {
	types := map[string]source{}
	paths, _ := filepath.Glob(inCheckout(t, dir+"/*.go"))
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch spec := node.(type) {
			case *ast.FuncDecl:
				return false
			case *ast.TypeSpec:
				if s, ok := spec.Type.(*ast.StructType); ok {
					types[spec.Name.Name] = source{comments: commentsOf(s)}
				}
			case *ast.ValueSpec:
				if of, named := spec.Type.(*ast.Ident); named && len(spec.Values) == 1 {
					if text, ok := spec.Values[0].(*ast.BasicLit); ok && text.Kind == token.STRING {
						value, _ := strconv.Unquote(text.Value)
						types[of.Name] = source{constants: append(types[of.Name].constants, value)}
					}
				}
			}
			return true
		})
	}
	return types
}

var word = regexp.MustCompile(`\w+(?:\.\w+)*`)

// commentsOf returns the comment of each field. A field without its own comment gets the nearest comment above it, provided that the
// comment mentions the field.
func commentsOf(s *ast.StructType) map[string]string {
	comments := map[string]string{}
	above := ""
	for _, f := range s.Fields.List {
		own := strings.Join(strings.Fields(f.Doc.Text()+f.Comment.Text()), " ")
		above = cmp.Or(own, above)
		for _, name := range f.Names {
			if own != "" || slices.Contains(word.FindAllString(above, -1), name.Name) {
				comments[name.Name] = above
			}
		}
	}
	return comments
}

// inJSONWords replaces the Go field names in a comment with their JSON names.
func inJSONWords(comment string, names map[string]string) string {
	return word.ReplaceAllStringFunc(comment, func(w string) string {
		if name := names[w]; name != "" {
			return "`" + name + "`"
		}
		return w
	})
}
