package manual

import (
	"path/filepath"
	"strings"
	"testing"
)

// Other tests check the example files. A reader copies them from the manual, so the copies must not differ.
func TestTheManualShowsThePipelineExamplesUnchanged(t *testing.T) {
	for example, page := range map[string]string{
		"examples/pipelines/direct/github.yml":         "docs/pipelines.md",
		"examples/pipelines/direct/github-preview.yml": "docs/reference/pipeline-files.md",
		"examples/pipelines/direct/role.yaml":          "docs/reference/pipeline-files.md",
	} {
		block := "\n```yaml\n" + read(t, filepath.Join(root, example)) + "```\n"
		if !strings.Contains(read(t, filepath.Join(root, page)), block) {
			t.Errorf("%s has no yaml block that equals %s: copy the file into the page", page, example)
		}
	}
}
