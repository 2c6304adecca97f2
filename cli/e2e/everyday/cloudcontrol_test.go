//go:build emulators

package everyday

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestCloudControlGetsTwentyOperationsAtOnce(t *testing.T) {
	resources := object{}

	for i := range 30 {
		// The second group of each pair follows an SDK provider in a chain.
		topic := fmt.Sprint("Topic", i)
		resources[topic] = object{"Type": "AWS::SNS::Topic"}
		resources[fmt.Sprint("Group", i)] = object{"Type": "AWS::Athena::WorkGroup", "Properties": object{"Name": fmt.Sprint("first", i)}}
		resources[fmt.Sprint("Later", i)] = object{"Type": "AWS::Athena::WorkGroup", "Properties": object{"Name": fmt.Sprint("later", i)}, "DependsOn": topic}
	}

	dir := testfiles.Dir(t, map[string]string{"Wide.json": string(must(json.Marshal(object{"Resources": resources})))})
	a := newAccount(t, newEmulators(t).url(t, "ministack"))

	for _, command := range []string{"deploy", "destroy"} {
		took, _ := a.fromAfar(command, "--all", "--yes", "--direct", "--app", filepath.Join(dir, "Wide.json"))
		t.Logf("%s: %.1f s", command, took.Seconds())

		if most := a.slow.MostAtCloudControl(); most != 20 {
			t.Errorf("after the %s, Cloud Control has had %d operations at once, want 20", command, most)
		}
	}
}
