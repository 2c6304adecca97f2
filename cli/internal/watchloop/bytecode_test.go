package watchloop

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// oneSave reports the same file whenever it is asked.
type oneSave string

func (s oneSave) Saves(context.Context, bool) ([]string, error) { return []string{string(s)}, nil }
func (s oneSave) Pending(context.Context) ([]string, error)     { return []string{string(s)}, nil }
func (oneSave) Rewritten() []string                             { return nil }

func TestOnlyTheBytecodeOfASavedModuleIsDeleted(t *testing.T) {
	const saved, other = "lib/__pycache__/web.cpython-313.pyc", "lib/__pycache__/website.cpython-313.pyc"

	for name, report := range map[string]func(Files) ([]string, error){
		"during a wait":      func(f Files) ([]string, error) { return f.Saves(t.Context(), false) },
		"during a synthesis": func(f Files) ([]string, error) { return f.Pending(t.Context()) },
	} {
		root := testfiles.Dir(t, map[string]string{saved: "", other: ""})

		if _, err := report(WithoutBytecode{Files: oneSave("lib/web.py"), Root: root}); err != nil {
			t.Fatal(err)
		}

		if _, err := os.Stat(filepath.Join(root, saved)); err == nil {
			t.Errorf("%s: the old bytecode still exists", name)
		}
		if _, err := os.Stat(filepath.Join(root, other)); err != nil {
			t.Errorf("%s: the bytecode of another module is gone: %v", name, err)
		}
	}
}
