// Package planlaws compares the plan of a deploy with the events of its runs.
package planlaws

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// CheckUpdates fails the test for each resource that a deploy has updated or replaced although its plans call it unchanged. eventFile is
// the file of --json-into. A nested stack is judged by its own resources. CheckUpdates returns the number of updates that it has judged.
func CheckUpdates(t testing.TB, plans []plan.StackView, eventFile string) (judged int) {
	t.Helper()
	type resource struct{ region, stack, logicalID string }
	changing := map[resource]bool{}
	for _, v := range plans {
		for _, c := range v.Changes {
			if c.Action != diff.ActionNone && c.Leftover == "" {
				changing[resource{v.Region, v.Stack, c.LogicalID}] = true
			}
		}
	}

	body, err := os.ReadFile(eventFile)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(body) {
		var e runlog.Event
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		updates := e.Action == string(plan.ActionUpdate) || e.Action == string(plan.ActionReplace)
		if e.Type != runlog.OpDone || !updates || e.ResourceType == "AWS::CloudFormation::Stack" {
			continue
		}

		judged++
		if !changing[resource{e.Region, e.Stack, e.LogicalID}] {
			t.Errorf("the plan calls %s/%s unchanged, and its action in the deploy was %s", e.Stack, e.LogicalID, e.Action)
		}
	}
	return judged
}
