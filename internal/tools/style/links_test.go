package style

import (
	"go/ast"
	"go/token"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// engineLinks limits what the engine may link besides the standard library. A pattern that ends in "/..." includes subpackages. The order of
// the subjects would also allow the sandbox, the providers and the implementations of the stores, none of which the engine may know.
const engineLinks = `
	pkg/engine/... pkg/plan/... pkg/state/... pkg/template/... pkg/resource/... pkg/lib/...
	pkg/app/assembly pkg/asset pkg/asset/assetname pkg/asset/zipper
	pkg/providers/coverage pkg/providers/pace pkg/providers/parentlock
	pkg/store/layout pkg/store/objectstore pkg/store/objectstore/ahead pkg/store/objectstore/overlay pkg/store/runlog pkg/store/secret
	pkg/store/standing pkg/store/waits
	pkg/aws/acting pkg/aws/awscall pkg/aws/cdktrust pkg/aws/cfn pkg/aws/consolelink pkg/aws/macro pkg/aws/requestlog pkg/aws/s3url pkg/aws/sessionname

	github.com/aws/aws-sdk-go-v2/aws/... github.com/aws/smithy-go/...
	github.com/agext/levenshtein github.com/bmatcuk/doublestar/v4 github.com/dlclark/regexp2 github.com/dustin/go-humanize
	github.com/go-viper/mapstructure/v2 github.com/google/uuid github.com/klauspost/compress/... github.com/tailscale/hujson
	github.com/tidwall/gjson go.yaml.in/yaml/v4 golang.org/x/sync/errgroup golang.org/x/text/... golang.org/x/time/rate`

// engineClients lists the only packages that the engine may link although they import clients of the AWS SDK. It maps each to the clients
// that it may import.
var engineClients = map[string]string{
	"pkg/aws/macro":    service + "cloudformation/... " + service + "s3 pkg/aws/s3client",
	"pkg/aws/s3client": service + "s3/... pkg/aws/connections",
	"pkg/store/secret": service + "kms/... " + service + "secretsmanager " + service + "ssm/...",
}

const service = "github.com/aws/aws-sdk-go-v2/service/"

func TestTheEngineLinksOnlyWhatIsListed(t *testing.T) {
	checkImports(t, "pkg/engine/commands", func(e edge) bool {
		return e.fromLibrary || matches(engineLinks, e.to) || matches(engineClients[e.from], e.to)
	})
}

// The state commands lie above the engine, which knows them only as run.Commands.
func TestTheEngineDoesNotImportTheStateCommands(t *testing.T) {
	eachFile(t, func(name string, _ *token.FileSet, file *ast.File) {
		isEngine := within(name, "pkg/engine/run") || within(name, "pkg/engine/internal")
		if !isEngine || strings.HasSuffix(name, "_test.go") {
			return
		}

		for _, dir := range importsOf(file) {
			if within(dir, "pkg/engine/commands") {
				t.Errorf("%s imports %s", name, dir)
			}
		}
	})
}

// An edit of a provider would otherwise run the simulation and the tests of the engine again.
func TestTheSimulationLinksNoSDKProvider(t *testing.T) {
	checkImports(t, "internal/sim", func(e edge) bool { return e.to != "pkg/providers/sdk" })
}

// edge is one import of a Go package by another. For a package in this module, the path is relative to the module.
type edge struct {
	from, to    string
	fromLibrary bool
}

// checkImports reports each transitive import of a package that is not allowed, with the chain of imports that leads to it.
func checkImports(t *testing.T, root string, allowed func(edge) bool) {
	mode := packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule
	queue, err := packages.Load(&packages.Config{Mode: mode}, module+root)
	if err != nil || len(queue) != 1 || packages.PrintErrors(queue) > 0 {
		t.Fatalf("%s can't be loaded: %v", root, err)
	}

	chains := map[string]string{root: root}
	for ; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		from, ours := strings.CutPrefix(p.PkgPath, module)
		// Read the package's directory, so that a change to the package invalidates the cached test result. go test tracks only files that the
		// test process itself reads.
		if _, err := os.ReadDir(p.Dir); err != nil {
			t.Fatal(err)
		}

		for _, path := range slices.Sorted(maps.Keys(p.Imports)) {
			to := strings.TrimPrefix(path, module)
			switch {
			case p.Imports[path].Module == nil: // The imported package is in the standard library.
			case !allowed(edge{from: from, to: to, fromLibrary: !ours}):
				t.Errorf("%s must not link %s, but does: %s -> %[2]s", root, to, chains[from])
			case chains[to] == "":
				chains[to] = chains[from] + " -> " + to
				queue = append(queue, p.Imports[path])
			}
		}
	}
}

func matches(patterns, path string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		parent, subpackages := strings.CutSuffix(pattern, "/...")
		return path == parent || subpackages && strings.HasPrefix(path, parent+"/")
	})
}
