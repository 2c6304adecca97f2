package manual

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/teamsexample"
)

// Other tests check the example file. A reader copies it from the manual, so the copy must not differ.
func TestTheManualShowsTheDeployWorkflowUnchanged(t *testing.T) {
	const example, page = "examples/pipelines/direct/github.yml", "docs/pipelines.md"
	block := "\n```yaml\n" + read(t, filepath.Join(root, example)) + "```\n"
	if !strings.Contains(read(t, filepath.Join(root, page)), block) {
		t.Errorf("%s has no yaml block that equals %s: copy the file into the page", page, example)
	}
}

func TestTheGuidesForTeamsQuoteTheExamplePolicy(t *testing.T) {
	var policy struct{ Rules []any }
	if err := json.Unmarshal([]byte(teamsexample.Policy(t)), &policy); err != nil {
		t.Fatal(err)
	}

	rule := regexp.MustCompile("```json\n([^`]*\"principals\"[^`]*)```")
	for _, page := range []string{"access.md", "approvals.md", "pipelines.md", "inboxes.md"} {
		shown := rule.FindAllStringSubmatch(read(t, filepath.Join(root, "docs/control-plane", page)), -1)
		if len(shown) == 0 {
			t.Errorf("%s shows no rule", page)
		}
		for _, block := range shown {
			var quoted any
			if err := json.Unmarshal([]byte(block[1]), &quoted); err != nil {
				t.Fatalf("%s: %v", page, err)
			}

			if !slices.ContainsFunc(policy.Rules, func(r any) bool { return reflect.DeepEqual(r, quoted) }) {
				t.Errorf("%s shows a rule that the example lacks:\n%s", page, block[1])
			}
		}
	}
}
