// Package selftest verifies that a control plane works in its account. It deploys, updates, rolls back and destroys two small stacks. One
// stack is submitted in the same way as by the CLI, and the other is uploaded to an inbox.
package selftest

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/feature/delivery"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/objectstore/s3"
	"github.com/slipway-cdk/slipway/pkg/plane"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// StackPrefix is the name prefix of the self-test's stacks.
	StackPrefix = "SlipwaySelfTest-"
	// Inbox is the name of the self-test's inbox (an S3 prefix where each uploaded assembly starts a deploy).
	Inbox = "self-test"

	checkName = "self-test"
	// runTimeout is how long one run may take.
	runTimeout = 10 * time.Minute
	// sweepTimeout is slightly longer than the time between two invocations of the janitor, a scheduled Lambda function that recovers
	// interrupted runs.
	sweepTimeout = 6 * time.Minute
)

// Test is one self-test. It needs an administrator's credentials.
type Test struct {
	Plane      plane.Plane
	Descriptor descriptor.Descriptor
	Delivery   delivery.Plane
	// State is the control plane's S3 bucket for the state of stacks, and Uploads is its bucket for uploaded cloud assemblies.
	State, Uploads *s3.Store
	// Principal and Caller both identify the person who runs the self-test. Principal is the aws:userid, and Caller has the form user@host.
	Principal, Caller string
	// Tags are applied to the SQS queues that the self-test creates.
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
	// model is the expected overhead of the control plane for this step, in seconds, assuming warm Lambda functions. The number comes from
	// the most similar scenario in docs/maintainers/performance.md. It is 0 if no scenario there is similar.
	model int
}

func steps() []step {
	return []step{
		{"deploy", created, runlog.Counts{Created: 2}, 4},
		{"change", changed, runlog.Counts{Updated: 1, Unchanged: 1}, 4},
		{"rollback", failing, runlog.Counts{Created: 1, Updated: 1, Unchanged: 1, Failed: 1}, 0},
		// This step deploys the version from before the failed step again. If nothing changes, the rollback has restored the stack.
		{"no change", changed, runlog.Counts{Unchanged: 2}, 2},
	}
}

// route is one of two ways to start a deploy: submitting it as the CLI does, or uploading the cloud assembly to a watched S3 prefix.
type route struct {
	name, stack string
	start       func(ctx context.Context, stack, resources string) (runID string, err error)
}

// Run performs the self-test. Before changing anything, it calls the confirm callback, and stops if that returns an error. It cleans up
// even if ctx is cancelled.
func (t *Test) Run(ctx context.Context, confirm func(stacks []string) error) (_ []finding.Check, err error) {
	routes := []route{{"command line", StackPrefix + randomHex(), t.deploy}, {"inbox", StackPrefix + randomHex(), t.upload}}
	stacks := []string{routes[0].stack, routes[1].stack}
	t.checks = []finding.Check{t.admitted(ctx, stacks[0], stacks[1])}
	for _, rule := range t.Delivery.CheckRules(ctx) {
		if rule.Verdict == finding.Warning {
			t.require(rule)
		}
	}
	if t.failed() {
		return t.checks, nil
	}
	if err := confirm(stacks); err != nil {
		return nil, err
	}
	if t.dir, err = os.MkdirTemp("", "slipway-self-test-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(t.dir)
	deadline := t.Clock.Now().Add(sweepTimeout)
	for _, r := range routes {
		if !t.failed() {
			t.runLifecycle(ctx, r)
		}
	}
	if !t.failed() {
		t.require(t.awaitSweep(ctx, deadline))
	}
	return t.checks, nil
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

// runLifecycle runs the steps on a stack until one fails, and then destroys the stack.
func (t *Test) runLifecycle(ctx context.Context, r route) {
	for _, s := range steps() {
		name := r.name + ", " + s.name
		t.Progress(name)
		began := t.Clock.Now()
		id, err := r.start(ctx, r.stack, s.resources)
		var detail string
		if err == nil {
			detail, err = t.verify(ctx, id, s, began)
		}
		if err != nil {
			t.require(finding.Check{Name: name, Detail: err.Error(), Next: diagnose(id)})
			break
		}
		t.require(finding.Check{Name: name, Verdict: finding.OK, Detail: detail})
	}
	c := finding.Check{Name: r.name + ", destroy", Verdict: finding.OK, Detail: "stack " + r.stack + " and its state are deleted"}
	t.Progress(c.Name)
	if err := t.remove(context.WithoutCancel(ctx), r.stack); err != nil {
		c = finding.Check{Name: c.Name, Detail: err.Error(), Next: "If the stack remains, run `slipway destroy " + r.stack + " --from-state`."}
	}
	t.require(c)
}

func diagnose(runID string) string {
	if runID == "" {
		return "`slipway doctor` checks your permissions, and lists undelivered events."
	}
	return "Run `slipway diagnose " + runID + "`. The execution role must be allowed to manage SQS queues."
}

func (t *Test) awaitSweep(ctx context.Context, deadline time.Time) finding.Check {
	t.Progress("looking for a sweep, which runs every five minutes")
	for {
		c := t.Delivery.CheckSweep(ctx, t.Clock.Now())
		if c.Verdict != finding.Warning || t.Clock.Now().After(deadline) || t.Clock.Sleep(ctx, 5*time.Second) != nil {
			return c
		}
	}
}
