//go:build unix && !localonly

package e2e

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Release 0.11.0 did not record which services it had not seen stable. These tests continue from a postponed delete, a rollback journal and
// a killed run of that release. testdata/unstable/make.sh shows how the data was written.

// rollingOut plays a service whose old tasks run until a write of the service waits for it, or until the test ends the rollout.
type rollingOut struct {
	provider.Provider
	t     *testing.T
	ended *atomic.Bool
}

func (r rollingOut) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := r.Provider.Read(ctx, req)
	found.Unstable = req.Type == "AWS::ECS::Service" && req.Wait == provider.WaitFull && !r.ended.Load()
	return found, err
}

func (r rollingOut) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Type == "AWS::ECS::Service" {
		r.ended.Store(req.Wait == provider.WaitFull)
	}
	return r.Provider.Update(ctx, req)
}

func (r rollingOut) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := r.Provider.Poll(ctx, req, h)
	if req.Type == "AWS::ECS::Service" && req.Wait == provider.WaitFull && progress.Done {
		r.ended.Store(true)
	}
	return progress, err
}

func (r rollingOut) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Type == "AWS::SQS::Queue" && !r.ended.Load() {
		r.t.Errorf("%s is deleted while the old tasks run", req.PhysicalID)
	}
	return r.Provider.Delete(ctx, req)
}

// duringRollout returns a fresh copy of the data, and the switch that makes its services stable.
func duringRollout(t *testing.T) (*upgrade, *atomic.Bool) {
	u := afterRelease(t, "0.11.0", "testdata/unstable")
	ended := &atomic.Bool{}
	u.wrapProvider = func(p provider.Provider) provider.Provider { return rollingOut{p, t, ended} }
	return u, ended
}

// wantQueues checks which queues of a stack exist, by their sorted logical IDs.
func (u *upgrade) wantQueues(stack string, want ...string) {
	u.Helper()
	listed := u.run("sandbox list --json")
	got := slices.DeleteFunc([]string{"New", "Old"}, func(id string) bool { return !strings.Contains(listed, `"QueueName": "`+stack+"-"+id+`"`) })
	if !slices.Equal(got, want) {
		u.Errorf("the stack has the queues %v, want %v", got, want)
	}
}

func TestUpgradeWithAPostponedDelete(t *testing.T) {
	for stack, app := range map[string]string{"postponed": "postponed/second", "nested": "nested/third"} {
		t.Run(stack, func(t *testing.T) {
			u, ended := duringRollout(t)
			deploy := "deploy --yes --allow-change stateful=** --app " + app

			u.run(deploy)
			u.wantQueues(stack, "New", "Old")

			ended.Store(true)
			u.run(deploy)
			u.wantQueues(stack, "New")
		})
	}
}

func TestUpgradeWithAServiceThatWasNotSeenStable(t *testing.T) {
	const deploy = "deploy --yes --allow-change stateful=** --app "
	for _, tt := range []struct {
		name, stack, command, queue string
	}{
		{"a full wait finishes the postponed delete", "postponed", deploy + "postponed/second --full-wait", "New"},
		{"the previous commit gets its queue back", "postponed", deploy + "postponed/first", "Old"},
		{"the journal is rolled back", "failed", "rollback failed --yes", "Old"},
		{"the killed run is rolled back", "killed", "rollback killed --yes", "Old"},
		{"the killed run is finished", "killed", deploy + "killed/second", "New"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			u, _ := duringRollout(t)

			u.run(tt.command)

			u.wantQueues(tt.stack, tt.queue)
		})
	}
}
