package manual

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

func TestTheManualHasEveryReasonCodeOfARollout(t *testing.T) {
	page := read(t, filepath.Join(root, "docs/reference/rollouts.md"))
	reason := regexp.MustCompile(`(?:_engine_failure\(|_REASON \+ |Failf\(|asFailure\()"([a-z_]+)"`)

	for _, pattern := range []string{"pkg/rollout/*.star", "pkg/rollout/*/*.go"} {
		files, _ := filepath.Glob(filepath.Join(root, pattern)) // The patterns are valid.
		var codes []string
		for _, file := range slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") }) {
			for _, m := range reason.FindAllStringSubmatch(read(t, file), -1) {
				codes = append(codes, m[1])
			}
		}

		if len(codes) == 0 {
			t.Errorf("%s has no reason code", pattern)
		}
		for _, code := range collections.SortUnique(codes) {
			if !strings.Contains(page, "`"+code+"`") {
				t.Errorf("the page lacks the reason %s", code)
			}
		}
	}
}
