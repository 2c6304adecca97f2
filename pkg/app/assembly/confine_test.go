package assembly

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestADummyValueInANestedStackCounts(t *testing.T) {
	for value, want := range map[string]bool{"dummy-value-for-/size": true, "DUMMY": false} {
		asm, err := ReadPartial(testfiles.Dir(t, map[string]string{
			"manifest.json": `{"version": "55.0.0", "missing": [{"key": "k", "provider": "ssm", "props": {"account": "222222222222"}}], "artifacts": {
				"Dev.assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
				"Dev": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "dev.json"}, "dependencies": ["Dev.assets"]}}}`,
			"assets.json": `{"version": "55.0.0", "files": {"a": {"source": {"path": "Inner.nested.template.json", "packaging": "file"},
				"destinations": {"d": {"bucketName": "assets", "objectKey": "a.json"}}}}}`,
			"dev.json":                   `{"Resources": {}}`,
			"Inner.nested.template.json": `{"Description": "` + value + `", "Resources": {}}`,
		}))
		if err != nil {
			t.Fatal(err)
		}

		if got := asm.LacksContext(asm.Stacks[0]); got != want {
			t.Errorf("with the value %s, LacksContext returns %t", value, got)
		}
	}
}
