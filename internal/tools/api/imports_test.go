package main

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

// These lists limit what a package may link besides the standard library. A pattern that ends in "/..." includes subpackages. A new entry
// is linked into every program that uses the package, so first try to move the code that you need into a smaller package.
const (
	basics = ` pkg/lib/diag/codes internal/util/... pkg/lib/construct pkg/lib/diag pkg/lib/format pkg/lib/limits `

	schemaImports = basics + ` pkg/resource/resourcetype pkg/resource/schema github.com/agext/levenshtein github.com/klauspost/compress/... `

	assemblyImports = schemaImports + templateImports + ` pkg/resource/addrs pkg/app/assembly pkg/resource/partition pkg/resource/uniqueid
		pkg/lib/input pkg/resource/provider pkg/store/runlog pkg/template github.com/bmatcuk/doublestar/v4 github.com/dustin/go-humanize github.com/tailscale/hujson `

	templateImports = basics + ` pkg/template/budget pkg/resource/resourcetype
		github.com/agext/levenshtein github.com/dlclark/regexp2 go.yaml.in/yaml/v4 `

	stateImports = basics + ` pkg/store/layout pkg/resource/partition pkg/lib/clock pkg/store/objectstore pkg/store/objectstore/ahead
		github.com/google/uuid github.com/tidwall/gjson golang.org/x/sync/errgroup `

	diffImports = schemaImports + templateImports + stateImports + ` internal/model/...
		pkg/plan/graph pkg/template/intrinsic pkg/resource/provider pkg/state pkg/template github.com/go-viper/mapstructure/v2 `

	// The engine must not depend on the code of any mode (--local, --direct or control plane), on any provider, or on any store
	// implementation.
	engineImports = assemblyImports + diffImports + ` pkg/engine/run/... pkg/aws/awscall pkg/aws/cfn pkg/aws/consolelink pkg/aws/requestlog
		pkg/plan/appmoves pkg/engine/approval pkg/engine/assettrust pkg/engine/audit pkg/plan/drift pkg/engine/inboxnotice pkg/engine/retention
		pkg/engine/freeze pkg/plan/plancheck pkg/engine/planfile pkg/plan/planrisk pkg/engine/runqueue pkg/engine/stackgroup pkg/engine/stacklimit pkg/engine/tasks pkg/engine/waits
		pkg/app/assembly pkg/asset pkg/plan/diff pkg/aws/macro pkg/plan pkg/providers/coverage pkg/providers/pace pkg/resource/schema/permissions pkg/store/secret
		github.com/aws/aws-sdk-go-v2/aws/... github.com/aws/smithy-go/... golang.org/x/time/rate `
)

var publicImports = map[string]string{
	"pkg/app/assembly":  assemblyImports,
	"pkg/plan/diff":     diffImports,
	"pkg/plan/graph":    "",
	"pkg/aws/iampolicy": "internal/util/...",
	"pkg/state":         stateImports,
	"pkg/template":      templateImports,
}

// engineClients lists the only packages that the deploy engine may depend on although they import AWS SDK clients. It maps each to the
// clients that it may import. The two in pkg have types that the engine needs, and their public API keeps those types in the same package
// as the clients.
var engineClients = map[string]string{
	"pkg/aws/macro":    service + "cloudformation/... " + service + "s3 pkg/aws/s3client",
	"pkg/store/secret": service + "kms/... " + service + "secretsmanager " + service + "ssm/...",

	"pkg/aws/s3client": service + "s3 pkg/aws/connections",
}

const service = "github.com/aws/aws-sdk-go-v2/service/"

func TestThePublicPackagesLinkOnlyWhatIsListedAndNoAWSCode(t *testing.T) {
	for _, path := range publicPackages {
		t.Run(path, func(t *testing.T) {
			checkImports(t, path, func(e edge) bool {
				return !strings.HasPrefix(e.to, "github.com/aws/") && (e.fromLibrary || matches(publicImports[path], e.to))
			})
		})
	}
}

func TestTheEngineLinksOnlyWhatIsListed(t *testing.T) {
	checkImports(t, "pkg/engine/run", func(e edge) bool {
		return e.fromLibrary || matches(engineImports, e.to) || matches(engineClients[e.from], e.to)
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
	queue, err := packages.Load(&packages.Config{Mode: mode}, version.Module+"/"+root)
	if err != nil || len(queue) != 1 || packages.PrintErrors(queue) > 0 {
		t.Fatalf("%s can't be loaded: %v", root, err)
	}
	chains := map[string]string{root: root}
	for ; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		from, ours := relative(p.PkgPath)
		// Read the package's directory, so that a change to the package invalidates the cached test result. go test tracks only files that the
		// test process itself reads.
		if _, err := os.ReadDir(p.Dir); err != nil {
			t.Fatal(err)
		}
		for _, path := range slices.Sorted(maps.Keys(p.Imports)) {
			to, _ := relative(path)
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
