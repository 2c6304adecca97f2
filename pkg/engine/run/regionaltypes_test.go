package run_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// regionalRegistry gives one response for every type.
type regionalRegistry struct {
	lacks    bool
	err      error
	requests atomic.Int32
}

func (r *regionalRegistry) LacksType(context.Context, string, string, string) (bool, error) {
	r.requests.Add(1)
	return r.lacks, r.err
}

func regionWorld(t *testing.T) (*world, *regionalRegistry) {
	w := newWorld(t)
	r := &regionalRegistry{}
	w.engine.Lookups.RegionalTypes = r
	return w, r
}

var queuesByCloudControl = request.Options{CloudControl: []string{"AWS::SQS::Queue"}}

func TestATypeThatTheRegionLacksIsRefusedBeforeAnyChange(t *testing.T) {
	w, registry := regionWorld(t)
	registry.lacks = true
	kid, nested := w.nesting(one("Jobs", queue(object{})), nil, nil)
	h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, options: queuesByCloudControl, stacks: []appStack{
		{name: "First", template: one("T", topic(object{}))},
		{name: "App", template: one("Kid", kid), nested: nested, dependsOn: []string{"First"}},
	}}))

	w.failed(h, unbegun, warns("Jobs", "App~Kid", "Type", "AWS::SQS::Queue is not available in "+region))
}

func TestOnlyATypeThatIsNewToItsStackIsLookedUp(t *testing.T) {
	w, registry := regionWorld(t)
	two := object{"A": queue(object{}), "B": queue(object{})}
	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandDeploy, options: queuesByCloudControl, stacks: []appStack{
		{name: "App", template: resources(two)}, {name: "Other", template: resources(two)},
	}})))
	equal(t, int32(1), registry.requests.Swap(0), "a new type takes %d requests")

	w.succeeded(w.deployResources(object{"A": queue(object{"DelaySeconds": 1}), "B": queue(object{}), "C": queue(object{})}, queuesByCloudControl))
	equal(t, int32(0), registry.requests.Load(), "a deployed type takes %d requests")
}

func TestADeployGoesOnIfTheRegistryCantBeRead(t *testing.T) {
	for err, reports := range map[error]so{
		&smithy.GenericAPIError{Code: "AccessDenied"}: advises("cloudformation:DescribeType"),
		errors.New("throttled"):                       silent("throttled"),
	} {
		w, registry := regionWorld(t)
		registry.err = err
		w.succeeded(w.deployResources(object{"A": queue(object{})}, queuesByCloudControl), reports, lives(1))
		equal(t, int32(1), registry.requests.Load(), "the registry gets %d requests")
	}
}
