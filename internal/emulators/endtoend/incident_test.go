//go:build emulators

package endtoend

import (
	"context"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The emulator runs no containers that could crash. The bad version's task never starts because its deployment has no room for it.
func TestADeployWhoseTasksNeverStartIsCancelledAndRolledBack(t *testing.T) {
	w := newWorld(t)
	name := "Tasks" + randomHex(3)
	app := func(image string, maximumPercent int) *assembly.Assembly {
		return assemblyFromTemplate(t, name, fmt.Sprintf(`{"Resources": {
			"Cluster": {"Type": "AWS::ECS::Cluster", "Properties": {"ClusterName": %[1]q}},
			"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": %[1]q, "ContainerDefinitions": [{"Name": "web", "Image": %[2]q, "Memory": 128}]}},
			"Service": {"Type": "AWS::ECS::Service", "Properties": {"ServiceName": "web", "Cluster": {"Ref": "Cluster"}, "TaskDefinition": {"Ref": "Task"},
				"DeploymentConfiguration": {"MinimumHealthyPercent": 100, "MaximumPercent": %[3]d}}}
		}}`, name, image, maximumPercent))
	}
	definition := func() any {
		out, err := jsonapi.New(w.cfg, "ecs").Call(t.Context(), "DescribeServices", jsonapi.Doc{"cluster": name, "services": []any{"web"}})
		if err != nil {
			t.Fatal(err)
		}
		return jsonapi.At(out, "services/0/taskDefinition")
	}
	deploy := run.Submission{Command: runlog.CommandDeploy, Options: request.Options{Wait: provider.WaitFull}}
	w.run(app("good", 200), deploy, runlog.ResultSucceeded)
	good := definition()

	bad := w.submit(app("bad", 100), deploy)
	w.until("the service has the bad version", func(context.Context) (bool, error) { return definition() != good, nil })
	if err := w.caller.Cancel(t.Context(), bad.RunID, "me@host"); err != nil {
		t.Fatal(err)
	}
	if h := w.wait(bad.RunID); h.Counts.Unfinished != 1 {
		logRuns(t, w.plane.Engine.Log, bad.RunID)
		t.Fatalf("the cancelled deploy has ended as %s with %+v", h.Result, h.Counts)
	}

	if _, err := changes(t, w.prefix, runlog.ResultSucceeded, "rollback", name); err != nil {
		t.Fatal(err)
	}
	if got := definition(); got != good {
		t.Errorf("the service has %v, want %v", got, good)
	}
	w.run(app("good", 200), run.Submission{Command: runlog.CommandDestroy}, runlog.ResultSucceeded)
}
