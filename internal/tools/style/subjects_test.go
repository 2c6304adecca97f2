package style

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// subjects is the map of the code, and a statement of policy: a subject imports only the subjects after it. There are no exceptions. If an
// import has to run upward, move the declaration that it needs down, or let the caller pass a function. Tests and their support
// may import anything.
var subjects = []string{
	"cli",
	"infra",
	"functions",
	"pkg/setup",
	"pkg/mode",
	"pkg/controlplane",
	"pkg/rollout",
	"pkg/report",
	"pkg/accounts",
	"pkg/engine",
	"pkg/plan",
	"pkg/asset",
	"pkg/app",
	"pkg/sandbox",
	"pkg/providers",
	"pkg/state",
	"pkg/store",
	"pkg/aws",
	"pkg/template",
	"pkg/resource",
	"pkg/lib",
	"statemachine",
}

// importGraph maps each package of the module to the module's packages that it imports, with any build tags and without its tests.
type importGraph map[string][]string

func TestImportsFollowTheOrderOfTheSubjects(t *testing.T) {
	graph, programs := importGraph{}, []string{}
	eachFile(t, func(name string, _ *token.FileSet, file *ast.File) {
		if strings.HasSuffix(name, "_test.go") {
			return
		}

		dir := path.Dir(name)
		graph[dir] = append(graph[dir], importsOf(file)...)
		if file.Name.Name == "main" && (dir == "cli/slipway" || dir == "infra" || within(dir, "functions")) {
			programs = append(programs, dir)
		}
	})

	for _, subject := range subjects {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(graph)), func(dir string) bool { return within(dir, subject) }) {
			t.Errorf("the subject %s has no package", subject)
		}
	}
	for _, problem := range graph.problems(programs) {
		t.Error(problem)
	}
}

func TestImportsAgainstTheOrderAreFound(t *testing.T) {
	for name, c := range map[string]struct {
		graph importGraph
		want  []string
	}{
		"imports within a subject and downward": {
			graph: importGraph{"cli/slipway": {"pkg/plan"}, "pkg/plan": {"pkg/plan/diff", "pkg/state"}},
		},
		"an upward import, also of a package that no program links": {
			graph: importGraph{"pkg/state/moves": {"pkg/plan/diff"}},
			want:  []string{"pkg/state/moves imports pkg/plan/diff, whose subject lies above its own"},
		},
		"a new folder in pkg": {
			graph: importGraph{"pkg/planner": nil},
			want:  []string{"pkg/planner belongs to no subject"},
		},
		"a program that links unshipped code": {
			graph: importGraph{"cli/slipway": {"pkg/plan"}, "pkg/plan": {"internal/sim"}},
			want:  []string{"a program links code that is never shipped: cli/slipway -> pkg/plan -> internal/sim"},
		},
		"test support that no program links": {
			graph: importGraph{"pkg/plan/plantest": {"internal/testsupport/golden"}, "internal/sim": {"cli/command"}},
		},
	} {
		if got := c.graph.problems([]string{"cli/slipway"}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// importsOf returns the folders of the module's packages that a file imports.
func importsOf(file *ast.File) (dirs []string) {
	for _, spec := range file.Imports {
		if dir, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); ours {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// rankOf returns the index of a package's subject, or -1 if it has none.
func rankOf(dir string) int {
	return slices.IndexFunc(subjects, func(subject string) bool { return within(dir, subject) })
}

// problems returns a sentence for each violation of the policy, sorted.
func (g importGraph) problems(programs []string) (found []string) {
	for dir, imports := range g {
		if !isShipped(dir) {
			continue
		}
		if rankOf(dir) < 0 {
			found = append(found, dir+" belongs to no subject")
		}

		for _, imported := range imports {
			if rank := rankOf(imported); rank >= 0 && rank < rankOf(dir) {
				found = append(found, fmt.Sprintf("%s imports %s, whose subject lies above its own", dir, imported))
			}
		}
	}

	for dir, chain := range g.chainsFrom(programs) {
		if !isShipped(dir) {
			found = append(found, "a program links code that is never shipped: "+chain)
		}
	}

	slices.Sort(found)
	return slices.Compact(found)
}

// chainsFrom returns a shortest chain of imports to each package that the programs link.
func (g importGraph) chainsFrom(programs []string) map[string]string {
	chains := map[string]string{}
	for _, program := range programs {
		chains[program] = program
	}

	for queue := slices.Clone(programs); len(queue) > 0; queue = queue[1:] {
		for _, imported := range g[queue[0]] {
			if chains[imported] == "" {
				chains[imported] = chains[queue[0]] + " -> " + imported
				queue = append(queue, imported)
			}
		}
	}
	return chains
}
