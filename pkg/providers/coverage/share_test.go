//go:build outsidedata

package coverage

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// This test chooses an SDK provider or Cloud Control for each resource, as Registry.For does. It omits custom resources, which use
// neither.
func TestMostOfTheCorpusUsesSDKProviders(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(outsidedata.Corpus(t), "assemblies", "*", "*.template.json"))
	if len(files) == 0 {
		t.Fatal("the corpus has no assemblies")
	}
	all := 0
	own := 0
	others := map[string]int{}
	for _, file := range files {
		var stack struct {
			Resources map[string]struct {
				Type       string
				Properties map[string]any
			}
		}
		raw, err := os.ReadFile(file)
		if err = cmp.Or(err, json.Unmarshal(raw, &stack)); err != nil {
			t.Fatal(err)
		}
		for _, r := range stack.Resources {
			if provider.IsCustom(r.Type) {
				continue
			}
			all++
			if _, has := Load()[r.Type]; has && len(Load().Unhandled(r.Type, slices.Collect(maps.Keys(r.Properties)))) == 0 {
				own++
			} else {
				others[r.Type]++
			}
		}
	}
	share := fmt.Sprintf("%.1f %%", 100*float64(own)/float64(all))
	t.Logf("%d of %d, %s; the others: %v", own, all, share, others)
	if manual, err := os.ReadFile("../../../docs/maintainers/testing.md"); err != nil || !strings.Contains(string(manual), share) {
		t.Errorf("docs/maintainers/testing.md does not say %s (%v)", share, err)
	}
	if own*100 < all*95 {
		t.Error("that is less than 95 %")
	}
}
