package run_test

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testwriter"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// cloudFormation has the status of each stack by its name or ID, or fails with err.
type cloudFormation struct {
	cfn.Service
	stacks map[string]string
	err    error
	asked  int
}

func (c *cloudFormation) CloudFormation(context.Context, func(context.Context, []byte) (string, error)) cfn.Service {
	return c
}

func (c *cloudFormation) Stack(_ context.Context, name string) (*cfn.Stack, error) {
	c.asked++
	if c.stacks[name] == "" {
		return nil, c.err
	}
	return &cfn.Stack{Status: c.stacks[name]}, nil
}

func TestAFirstDeployLooksForTheStackInCloudFormation(t *testing.T) {
	const id, exists = "arn:aws:cloudformation:eu-west-1:111122223333:stack/Other/1", "UPDATE_COMPLETE"
	denied := diag.Errorf("AWS refuses cloudformation:DescribeStacks", "AccessDenied")
	for name, c := range map[string]struct {
		cloudFormation
		exported, refused bool
		advice            string
	}{
		"it has no such stack":          {},
		"its stack was never created":   {cloudFormation: cloudFormation{stacks: map[string]string{"App": "ROLLBACK_COMPLETE"}}},
		"it has the stack":              {cloudFormation{stacks: map[string]string{"App": exists}}, false, true, "`slipway migrate " + account + "/" + region + "/App`"},
		"the check is denied":           {cloudFormation: cloudFormation{err: denied}, advice: "Allow cloudformation:DescribeStacks"},
		"exported":                      {cloudFormation{stacks: map[string]string{id: exists}}, true, true, "migrate " + account + "/" + region + "/App --cfn-stack-name Other`"},
		"exported, the check is denied": {cloudFormation{err: denied}, true, true, "allow cloudformation:DescribeStacks"},
		"exported, and deleted since":   {exported: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.engine.CloudFormation = &c.cloudFormation
			if c.exported {
				at := addrs.StateAddress{StackRef: stackRef("App")}
				if err := testwriter.Of(t, stackstate.New(w.engine.States, nil).Of(at)).MarkExported(t.Context(), id); err != nil {
					t.Fatal(err)
				}
			}
			deploy := app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: resources(object{"A": topic(object{})})}}}
			h := w.finish(w.submitApp(deploy))
			var advice string
			for _, d := range h.Diagnostics {
				advice += d.Next
			}
			if (h.Result == runlog.ResultFailed) != c.refused || !strings.Contains(advice, c.advice) || (advice == "") != (c.advice == "") {
				t.Fatalf("the deploy is %s, with %+v", h.Result, h.Diagnostics)
			}
			if c.refused {
				if started := w.children(h.RunID); len(started) > 0 {
					t.Errorf("the refused deploy has started %v", started)
				}
				return
			}
			asked := c.asked
			if h = w.finish(w.submitApp(deploy)); c.asked != asked || len(h.Diagnostics) > 0 {
				t.Errorf("the second deploy has asked CloudFormation again: %+v", h.Diagnostics)
			}
		})
	}
}
