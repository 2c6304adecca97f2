//go:build emulators

package awssuite

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestRealAppsDeployWithoutDrift(t *testing.T) {
	if !outsidedata.Given() {
		t.Skip("DATA=DIR names the folder with the apps")
	}
	all, err := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "cdk-tests", "apps", "*"))
	must(t, err)

	for _, dir := range sample.Of(t, slices.DeleteFunc(all, func(dir string) bool { return !isSelfContained(t, dir) })) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			w := newWorld(t)
			must(t, os.CopyFS(filepath.Join(w.dir, "out"), os.DirFS(dir)))

			switch r := w.try("deploy", "**", "--app", "out", "--yes", "--skip-assets"); {
			case strings.Contains(r.stderr, "UnknownService"):
				t.Skip("this emulator lacks a service")
			case r.code != 0:
				t.Fatalf("the deploy fails:\n%s", r)
			}
			w.run("diff", "**", "--app", "out", "--fail")
			w.run("drift", "**", "--app", "out")
			w.run("destroy", "**", "--app", "out", "--yes", "--remove-protection")
		})
	}
}

// needsMore matches a template that has an asset, or that names another region.
var needsMore = regexp.MustCompile(`-assets-|(us-west|eu-[a-z]+)-\d`)

// isSelfContained reports whether an app needs no asset and no particular environment, and whether all its types have SDK providers. The
// corpus lacks the contents of assets, and the emulator lacks most of Cloud Control.
func isSelfContained(t *testing.T, dir string) bool {
	t.Helper()
	asm, err := assembly.Read(dir)
	if err != nil {
		return false
	}

	covered := coverage.Load().Types()
	for _, stack := range asm.Stacks {
		parsed, err := template.Parse(stack.Template)
		if err != nil || stack.Account != "" || needsMore.Match(stack.Template) {
			return false
		}
		for _, r := range parsed.Resources {
			if !slices.Contains(covered, r.Type) {
				return false
			}
		}
	}
	return true
}
