package style

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/slipway-cdk/slipway/"

// source holds the parsed Go files of the module, in the order of their paths. The tests share it, and must not modify it.
type source struct {
	positions *token.FileSet
	paths     []string
	files     []*ast.File
}

var parsed = sync.OnceValues(func() (*source, error) {
	root := os.DirFS("../../..")
	s := &source{positions: token.NewFileSet()}
	err := fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		if name := entry.Name(); entry.IsDir() && (name[0] == '.' || name == "node_modules" || name == "testdata") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		text, err := fs.ReadFile(root, path)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(s.positions, path, text, parser.ParseComments|parser.SkipObjectResolution)
		s.paths = append(s.paths, path)
		s.files = append(s.files, file)
		return err
	})
	return s, err
})

// eachFile visits the Go files of the module.
func eachFile(t *testing.T, visit func(path string, positions *token.FileSet, file *ast.File)) {
	t.Helper()
	s, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	for i, path := range s.paths {
		visit(path, s.positions, s.files[i])
	}
}

// unshipped lists the directories whose code only tests, measures or shows the product. No program may link them.
var unshipped = []string{
	"events", "examples", "internal",
	"pkg/lib/asl/asltest", "pkg/providers/conformance", "pkg/resource/provider/providertest", "pkg/store/objectstore/objectstoretest",
	"pkg/store/runlog/runlogtest",
}

// isShipped reports whether a file or a directory belongs to the product.
func isShipped(name string) bool {
	return !strings.HasSuffix(name, "_test.go") && !slices.ContainsFunc(unshipped, func(dir string) bool { return within(name, dir) })
}

// within reports whether a file or a directory is dir, or is below it.
func within(name, dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }
