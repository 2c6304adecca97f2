// Package selftest verifies that Slipway works in an account, through a control plane or with --direct. It deploys, updates, rolls back and
// destroys small stacks.
package selftest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// StackPrefix is the name prefix of the self-test's stacks.
	StackPrefix = "SlipwaySelfTest-"

	checkName = "self-test"
	// runTimeout is how long one run may take.
	runTimeout = 10 * time.Minute
)

// Test is the part of a self-test that is the same in every mode. ControlPlane and Direct embed it.
type Test struct {
	Plane plane.Plane
	// Account and Region are where the stacks go.
	Account, Region string
	// Caller identifies the person who runs the self-test, in the form user@host.
	Caller string
	// Tags are applied to the resources that the self-test creates.
	Tags     map[string]string
	Clock    clock.Clock
	Progress func(string)

	dir    string
	checks []finding.Check
}

// step describes one deploy that the self-test makes, and its expected result.
type step struct {
	name      string
	resources string
	want      runlog.Counts
	// manages names the kinds of resources for which the step needs permissions.
	manages string
	// model is the expected overhead of the control plane for this step, in seconds, assuming warm Lambda functions. The number comes from
	// the most similar scenario in docs/maintainers/performance.md. It is 0 if no scenario there is similar.
	model int
}

func queueSteps() []step {
	const queues = "SQS queues"
	return []step{
		{"deploy", created, runlog.Counts{Created: 2}, queues, 4},
		{"change", changed, runlog.Counts{Updated: 1, Unchanged: 1}, queues, 4},
		{"rollback", failing, runlog.Counts{Created: 1, Updated: 1, Unchanged: 1, Failed: 1}, queues, 0},
		// This step deploys the version from before the failed step again. If nothing changes, the rollback has restored the stack.
		{"no change", changed, runlog.Counts{Unchanged: 2}, queues, 2},
	}
}

// starter starts a deploy of a stack.
type starter func(ctx context.Context, stack, resources string) (runID string, err error)

// route is one way to start deploys, with the stack and the steps that test it.
type route struct {
	name, stack string
	// account and region replace those of the Test, unless they are empty.
	account, region string
	steps           []step
	start           starter
	// stop, if set, makes sure that no further deploy starts.
	stop func(context.Context) error
	// state returns the state bucket, in which the stack's keys begin with statePrefix.
	state       func() objectstore.Store
	statePrefix string
	// deployer names the identity that creates the resources, as the subject of a sentence.
	deployer string
	// modelled is true if the overhead of the route's runs can be compared with step.model.
	modelled bool
}

func randomHex() string {
	var b [4]byte
	_, _ = rand.Read(b[:]) // rand.Read never fails.
	return fmt.Sprintf("%x", b)
}

func (t *Test) failed() bool {
	return slices.ContainsFunc(t.checks, func(c finding.Check) bool { return c.Verdict == finding.Failed })
}

// require adds the result of a `slipway doctor` check. Any result other than OK fails the self-test.
func (t *Test) require(c finding.Check) {
	c.Name = checkName + ": " + c.Name
	if c.Verdict != finding.OK {
		c.Verdict = finding.Failed
	}
	t.checks = append(t.checks, c)
}

// runRoutes tests one route after another, until one fails.
func (t *Test) runRoutes(ctx context.Context, routes ...route) (err error) {
	if t.dir, err = os.MkdirTemp("", "slipway-self-test-"); err != nil {
		return err
	}
	defer os.RemoveAll(t.dir)
	for _, r := range routes {
		if !t.failed() {
			t.Account = cmp.Or(r.account, t.Account)
			t.Region = cmp.Or(r.region, t.Region)
			t.runLifecycle(ctx, r)
		}
	}
	return nil
}

// runLifecycle runs the steps on a stack until one fails or ctx ends, and then destroys the stack.
func (t *Test) runLifecycle(ctx context.Context, r route) {
	for _, s := range r.steps {
		if !t.failed() {
			t.require(t.runStep(ctx, r, s))
		}
	}
	c := finding.Check{Name: r.name + ", destroy", Verdict: finding.OK, Detail: "stack " + r.stack + " and its state are deleted"}
	t.Progress(c.Name)
	ctx = context.WithoutCancel(ctx)
	var stopping error
	if r.stop != nil {
		stopping = r.stop(ctx)
	}
	if err := errors.Join(stopping, t.destroy(ctx, r)); err != nil {
		c = finding.Check{Name: c.Name, Detail: err.Error(), Advised: diag.AdvisedBy(err)}.
			WithNext("If the stack remains, run ", t.destroyCommand(r.stack, t.Region), ".")
	}
	t.require(c)
}

func (t *Test) runStep(ctx context.Context, r route, s step) finding.Check {
	c := finding.Check{Name: r.name + ", " + s.name, Verdict: finding.OK}
	interrupted := finding.Check{Name: c.Name, Detail: "the test was interrupted"}
	if ctx.Err() != nil {
		return interrupted
	}
	t.Progress(c.Name)
	began := t.Clock.Now()
	id, err := r.start(ctx, r.stack, s.resources)
	if err == nil {
		c.Detail, err = t.verify(ctx, id, r, s, began)
	}
	switch {
	case err == nil:
		return c
	case ctx.Err() != nil:
		return interrupted
	case id == "":
		return finding.Check{Name: c.Name, Detail: err.Error(), Advised: diag.AdvisedBy(err)}.
			WithNext("Run ", diag.Slipway("doctor"), ", which checks your setup and your permissions.")
	}
	return finding.Check{Name: c.Name, Detail: err.Error(), Advised: diag.AdvisedBy(err)}.
		WithNext("Run ", diag.Slipway("diagnose", id), ". ", r.deployer, " must be allowed to manage ", s.manages, ".")
}

func (t *Test) destroyCommand(stack, region string) diag.Command {
	return diag.Slipway("destroy").On(addrs.StackRef{Account: t.Account, Region: region, Name: stack}).Flags("--from-state")
}
