package manual

import (
	"path/filepath"
	"strings"
	"testing"
)

// Other tests check the example file. A reader copies it from the manual, so the copy must not differ.
func TestTheManualShowsTheDeployWorkflowUnchanged(t *testing.T) {
	const example, page = "examples/pipelines/direct/github.yml", "docs/pipelines.md"
	block := "\n```yaml\n" + read(t, filepath.Join(root, example)) + "```\n"
	if !strings.Contains(read(t, filepath.Join(root, page)), block) {
		t.Errorf("%s has no yaml block that equals %s: copy the file into the page", page, example)
	}
}
