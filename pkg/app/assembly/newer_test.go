package assembly

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// twoStacks reads an assembly in which only stack A has the given dependencies and the given fields in its asset manifest.
func twoStacks(t *testing.T, version int, dependencies, assets string) *Assembly {
	t.Helper()
	asm, err := Read(testfiles.Dir(t, map[string]string{
		"manifest.json": fmt.Sprintf(`{"version": "%d.0.0", "later": {"a": 1}, "artifacts": {
			"A": {"type": "aws:cloudformation:stack", "dependencies": [%s], "properties": {"templateFile": "t", "later": true}},
			"B": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "t"}},
			"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
			"Tree": {"type": "cdk:tree"},
			"Hook": {"type": "cdk:hook", "dependencies": ["B", "Hook"], "properties": {"file": {"of": "another form"}}}}}`, version, dependencies),
		"assets.json": fmt.Sprintf(`{"version": "%d.0.0"%s}`, version, assets),
		"t":           emptyTemplate,
	}))
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

func TestANewerManifestRefusesOnlyTheStacksThatNeedSomethingUnknown(t *testing.T) {
	const layers = `, "layers": {"1": {"source": {"path": "a"}}}`
	tests := []struct {
		name                       string
		ahead                      int
		dependencies, assets, want string
	}{
		{"new fields and an unused artifact", 1, `"Assets", "Tree"`, `, "tool": {"name": "cdk"}, "hints": ["a"], "layers": {}`, ""},
		{"a new kind of asset", 1, `"Assets"`, layers, "assets of the kind layers"},
		{"a list of new assets", 1, `"Assets"`, `, "layers": [{"path": "a"}]`, "assets of the kind layers"},
		{"a new packaging", 1, `"Assets"`, `, "files": {"1": {"source": {"path": "a", "packaging": "tar"}}}`, `its packaging "tar"`},
		{"a new source of an image", 1, `"Assets"`, `, "dockerImages": {"1": {"source": {"registry": "a"}}}`, "the asset 1 is of a kind"},
		{"a dependency on a new artifact", 1, `"Hook"`, "", "the artifact Hook, whose type cdk:hook"},
		{"the same in a known version", 0, `"Assets", "Hook"`, layers, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			asm := twoStacks(t, SchemaVersion+tt.ahead, tt.dependencies, tt.assets)
			if len(asm.Warnings) != tt.ahead || asm.Warnings.HasErrors() {
				t.Errorf("the warnings are %v, want %d", asm.Warnings, tt.ahead)
			}
			if tt.ahead > 0 && !strings.Contains(asm.Warnings[0].Detail, "cdk:hook") {
				t.Errorf("the warning %q does not name the ignored artifact", asm.Warnings[0].Detail)
			}
			for _, s := range asm.Stacks {
				switch err := Supported([]*Stack{s}); {
				case s.Name == "B" || tt.want == "":
					if err != nil {
						t.Errorf("stack %s is refused: %v", s.Name, err)
					}
				case err == nil || !strings.Contains(err.Error(), tt.want):
					t.Errorf("the error is %v, want %q", err, tt.want)
				}
			}
		})
	}
}

func TestAnUnknownArtifactKeepsTheOrderOfStacks(t *testing.T) {
	asm := twoStacks(t, SchemaVersion+1, `"Hook"`, "")
	if last := asm.Stacks[1]; last.Name != "A" || !slices.Equal(last.DependsOn, []string{"B"}) {
		t.Errorf("the last stack is %s and depends on %v, want A after B", last.Name, last.DependsOn)
	}
}

func TestExternalLinksAreRejectedUnderEveryRuleButFollowAll(t *testing.T) {
	for field, want := range map[string]bool{
		``:                           false,
		`, "symlinks": "FOLLOW_ALL"`: false,
		`, "symlinks": "FOLLOW_INTERNAL_REJECT_EXTERNAL"`: true,
		`, "symlinks": "OF_A_LATER_SCHEMA"`:               true,
	} {
		asm := twoStacks(t, SchemaVersion, `"Assets"`, `, "files": {"1": {"source": {"path": "a", "packaging": "zip"`+field+`}}}`)

		a := asm.Stacks[slices.IndexFunc(asm.Stacks, func(s *Stack) bool { return s.Name == "A" })].Assets[0]
		if a.RejectExternalLinks != want {
			t.Errorf("with %q, RejectExternalLinks is %v, want %v", field, a.RejectExternalLinks, want)
		}
	}
}
