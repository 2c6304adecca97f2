package remote_test

import (
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/controlplane/notify"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFollowedDeployIsAnnouncedOnlyIfItFailsAfterItHasBegun(t *testing.T) {
	// The plan can't know that the second queue has the name of the first.
	const collision = `{"Resources": {"A": {"Type": "AWS::SQS::Queue"},
		"B": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": {"Fn::GetAtt": ["A", "QueueName"]}}}}}`
	for _, c := range []struct {
		name, template string
		watch          bool
		want           int
	}{
		{name: "a failed create", template: collision, want: 1},
		{name: "a failed create under watch", template: collision, watch: true},
		{name: "an invalid template", template: `{"Resources": {"A": {"Type": "AWS::SQS::Queue", "DependsOn": "Missing"}}}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.policy(`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}]}`)
			asm := w.synthesized(map[string]string{
				"manifest.json": `{"version": "48.0.0", "artifacts": {"web": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "web.json"}}}}`,
				"web.json":      c.template,
			})
			caller := w.as(ann)
			id, err := caller.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Watch: c.watch})
			if err != nil {
				t.Fatal(err)
			}
			events := w.events(id)
			end := &events[len(events)-1]
			if end.Result != runlog.ResultFailed {
				t.Fatalf("the run has ended as %s", end.Result)
			}
			end.Counts = &runlog.Counts{} // An interrupted run may have counted nothing.
			sent := 0
			n := notify.Notifier{Topic: "topic", Runs: w.plane.Log(), Clock: clock.Real{}}
			n.Publish = func(context.Context, *sns.PublishInput, ...func(*sns.Options)) (*sns.PublishOutput, error) {
				sent++
				return &sns.PublishOutput{}, nil
			}
			n.RunEvents(w.ctx, events)
			if sent != c.want {
				t.Errorf("the topic got %d messages, want %d; the failure is %+v", sent, c.want, end.Failure)
			}
		})
	}
}
