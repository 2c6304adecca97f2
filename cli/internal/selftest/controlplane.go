package selftest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/delivery"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// Inbox is the name of the self-test's inbox (an S3 prefix where each uploaded assembly starts a deploy).
	Inbox = "self-test"

	// deliveryTimeout is how long to wait for an upload to start a run. A new bucket can take several minutes to start sending notifications.
	deliveryTimeout = 5 * time.Minute
	// sweepTimeout is slightly longer than the time between two invocations of the janitor, a scheduled Lambda function that recovers
	// interrupted runs.
	sweepTimeout = 6 * time.Minute
)

// ControlPlane is the self-test of a control plane. It submits a stack to each account in the same way as the CLI, and uploads another
// to an inbox. It needs an administrator's credentials.
type ControlPlane struct {
	Test
	Delivery delivery.Plane
	// State is the control plane's S3 bucket for the state of stacks, and Uploads is its bucket for uploaded cloud assemblies.
	State, Uploads *s3store.Store
	// Principal is the aws:userid of the person who runs the self-test.
	Principal string
	// StoreRules puts some rules first in the admission policy, in place of those of an earlier self-test.
	StoreRules func(context.Context, []admission.Rule) error
}

// Run performs the self-test. Before changing anything, it calls the confirm callback, and stops if that returns an error. It cleans up
// even if ctx is cancelled.
func (t *ControlPlane) Run(ctx context.Context, confirm func(stacks []string) error) (_ []finding.Check, err error) {
	policy, err := admission.ReadPolicy(ctx, t.State)
	if err != nil {
		return []finding.Check{{
			Name: checkName + ": admission", Verdict: finding.Failed, Detail: err.Error(),
			Next: "The self-test needs a valid admission policy, and an administrator's access to the state bucket.",
		}}, nil
	}
	policy.Rules = slices.DeleteFunc(policy.Rules, func(r admission.Rule) bool { return r.Name == doctor.SelfTestRule })

	for _, rule := range t.Delivery.CheckRules(ctx) {
		if rule.Verdict == finding.Warning {
			t.require(rule)
		}
	}
	if t.failed() {
		return t.checks, nil
	}

	places := t.places(policy)
	routes := t.routes(places)
	rules := t.missingRules(policy, places)
	items := collections.Map(routes, func(r route) string { return r.stack + " in account " + r.account + ", " + r.region })
	if len(rules) > 0 {
		items = append(items, "Until the test ends, the admission policy lets you deploy "+StackPrefix+"* without an approval.")
	}
	if err := confirm(items); err != nil {
		return nil, err
	}

	defer func() { err = errors.Join(err, t.StoreRules(context.WithoutCancel(ctx), nil)) }()
	if err := t.StoreRules(ctx, rules); err != nil {
		return nil, err
	}

	deadline := t.Clock.Now().Add(sweepTimeout)
	if err := t.runRoutes(ctx, routes...); err != nil {
		return nil, err
	}
	if !t.failed() {
		t.require(t.awaitSweep(ctx, deadline))
	}
	return t.checks, nil
}

// routes returns the route of the command line for each place, and that of the inbox for the first.
func (t *ControlPlane) routes(places []place) (routes []route) {
	for _, p := range places {
		name := "command line"
		if len(places) > 1 {
			name = "account " + p.account
		}
		routes = append(routes, t.route(name, p, t.deploy))
	}

	uploaded := t.route("inbox", places[0], t.upload)
	// The uploaded archives are deleted first, so that a delayed S3 event can't start another deploy.
	uploaded.stop = func(ctx context.Context) error { return erase(ctx, t.Uploads, uploadKey()) }
	return append(routes, uploaded)
}

func (t *ControlPlane) route(name string, p place, start starter) route {
	at := addrs.StateAddress{StackRef: addrs.StackRef{Account: p.account}, AccountPrefix: p.account != t.Account}
	prefix := stackstate.New(&state.Store{Account: t.Account}, nil).Of(at).Prefix()
	return route{
		name: name, stack: StackPrefix + randomHex(), account: p.account, region: p.region, steps: queueSteps(), start: start,
		state: func() objectstore.Store { return t.State }, statePrefix: prefix, deployer: "The execution role", modelled: true,
	}
}

// uploadKey returns the S3 key to which the self-test uploads its app. The key is always the same, because the control plane keeps a file
// for every key that has triggered a deploy, and such files would accumulate.
func uploadKey() string { return layout.InboxUpload.Key(Inbox, "app.zip") }

// upload puts a zipped cloud assembly into the inbox (an S3 prefix where each upload starts a deploy). It waits until the deploy has
// started, and returns its run ID. It ignores the cancellation of ctx, so that the caller always learns that ID.
func (t *ControlPlane) upload(ctx context.Context, stack, resources string) (string, error) {
	ctx = context.WithoutCancel(ctx)
	commit := randomHex()
	asm, err := t.writeApp(stack, resources, commit)
	if err != nil {
		return "", err
	}
	archive, err := zipped(asm.Dir)
	if err == nil {
		_, err = t.Uploads.Put(ctx, uploadKey(), archive, objectstore.Condition{})
	}
	if err != nil {
		return "", err
	}
	for deadline := t.Clock.Now().Add(deliveryTimeout); t.Clock.Now().Before(deadline); {
		recent, err := t.Plane.Log().ListRuns(ctx, runlog.Filter{Limit: 100})
		if err != nil {
			return "", err
		}
		if i := slices.IndexFunc(recent, func(h runlog.Header) bool { return h.Audit != nil && h.Audit.Commit == commit }); i >= 0 {
			return cmp.Or(recent[i].Root, recent[i].RunID), nil
		}
		if err := t.Clock.Sleep(ctx, 500*time.Millisecond); err != nil {
			return "", err
		}
	}
	return "", fmt.Errorf("the upload to %s was not admitted as a run within %.0f minutes", uploadKey(), deliveryTimeout.Minutes())
}

func (t *ControlPlane) awaitSweep(ctx context.Context, deadline time.Time) finding.Check {
	t.Progress("looking for a sweep, which runs every five minutes")
	for {
		c := t.Delivery.CheckSweep(ctx, t.Clock.Now())
		if c.Verdict != finding.Warning || t.Clock.Now().After(deadline) || t.Clock.Sleep(ctx, 5*time.Second) != nil {
			return c
		}
	}
}

func erase(ctx context.Context, bucket *s3store.Store, key string) error {
	versions, err := bucket.Versions(ctx, key)
	for _, v := range versions {
		err = errors.Join(err, bucket.DeleteVersion(ctx, key, v.ID))
	}
	return err
}
