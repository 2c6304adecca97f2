//go:build !localonly

package command

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/setup/teams"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// apply carries out the plan. Each step is idempotent. The policy comes last, so that it names only what exists.
func (s *setup) apply(ctx context.Context) error {
	// The results of the steps are progress.
	streams := s.inv.Streams
	defer func(out views.Stream) { streams.Out = out }(streams.Out)
	streams.Out = streams.Err

	in, err := s.prepare(ctx, false)
	if err != nil {
		return err
	}
	if err := s.withDirect(ctx, in.StateBucket(), func(b *backend) error { return s.applyStacks(ctx, b, in) }); err != nil {
		return err
	}
	s.applyProvider(ctx)

	err = parallel.Each(s.onboardings, func(p *onboarding.Plan) error { return installer.ApplyOnboarding(ctx, streams, p) })
	if err != nil {
		return err
	}
	return s.applyPolicy(ctx, in.StateBucket())
}

func (s *setup) applyStacks(ctx context.Context, b *backend, in *installer.Installation) error {
	states := b.plane.States()
	if !s.stored.exists { // Otherwise the installer would store the policy that admits every caller.
		closed, err := policyfile.ReplaceRules(nil, teams.Owns, nil, policyfile.Last)
		if err != nil {
			return err
		}

		s.stored.objects = states.Objects
		s.stored.location = layout.PolicyKey
		if err := s.stored.replace(ctx, closed); err != nil {
			return err
		}
		s.stored.body = closed
	}

	run := func(ctx context.Context, r installer.Run) error { return s.runWithinPlan(ctx, b, r) }
	if err := in.Apply(ctx, b.plane, run); err != nil {
		return err
	}

	if err := s.readInstalled(objectstore.Fresh(ctx), states); err != nil {
		return err
	}
	callers, installed, err := s.callersRun()
	if err == nil && !installed {
		err = errors.New("the control plane's stack has no output CallerPolicyArn")
	}
	if err != nil {
		return err
	}
	if err := run(ctx, callers); err != nil || len(s.removed) == 0 {
		return err
	}
	return run(ctx, installer.Run{Command: runlog.CommandDestroy, Stacks: s.removed})
}

// runWithinPlan deploys or destroys some stacks, unless their new plan has a change that was not shown. A stack that had no plan may only
// create resources.
func (s *setup) runWithinPlan(ctx context.Context, b *backend, r installer.Run) error {
	type step struct {
		stack, logicalID string
		action           diff.Action
	}
	shown := map[step]bool{}
	planned := map[string]bool{}
	for _, v := range s.shown.Plan {
		planned[v.Stack] = true
		for _, c := range v.Changes {
			shown[step{v.Stack, c.LogicalID, c.Action}] = true
		}
	}
	isUnchanged := func(stack *assembly.Stack) bool {
		own := slices.DeleteFunc(slices.Clone(s.shown.Plan), func(v plan.StackView) bool { return v.Stack != stack.Name })
		return planned[stack.Name] && !plancheck.Count(own).Any() && r.Command == runlog.CommandDeploy
	}
	if !slices.ContainsFunc(r.Stacks, func(stack *assembly.Stack) bool { return !isUnchanged(stack) }) {
		return nil
	}

	c := installerChange(b, r)
	c.flags = changeFlags{Yes: true, planWasShown: true}
	c.checkSavedPlan = func(now []plan.StackView) error {
		for _, v := range now {
			for _, change := range v.Changes {
				createsAnew := !planned[v.Stack] && change.Action == diff.ActionCreate
				if change.Action != diff.ActionNone && !createsAnew && !shown[step{v.Stack, change.LogicalID, change.Action}] {
					return refusal(codes.StalePlan, "stack "+v.Stack+" needs a change of "+change.LogicalID+" that the plan did not show",
						"The earlier steps are done. Repeat the command to see the new plan.")
				}
			}
		}
		return nil
	}
	return c.run(ctx)
}

func (s *setup) applyProvider(ctx context.Context) {
	if !s.needsProvider {
		return
	}

	in := &iam.CreateOpenIDConnectProviderInput{Url: new("https://" + teams.GitHubIssuer), ClientIDList: []string{"sts.amazonaws.com"}}
	_, err := iam.NewFromConfig(s.control.Config).CreateOpenIDConnectProvider(ctx, in)
	if err != nil && awscall.Code(err) != "EntityAlreadyExists" {
		warning := providerWarning("could not be created", err)
		s.inv.Streams.Diagnostics(diag.Diagnostics{warning})
		s.shown.Warnings = append(s.shown.Warnings, warning)
	}
}

// applyPolicy stores the rules, unless somebody has changed the policy since the plan.
func (s *setup) applyPolicy(ctx context.Context, bucket string) error {
	planned := s.stored.body
	if err := s.openStoredPolicy(ctx, bucket); err != nil {
		return err
	}
	if !bytes.Equal(s.stored.body, planned) {
		return refusal(codes.StalePlan, "somebody has changed the admission policy since the plan was shown",
			"The earlier steps are done. Repeat the command to see the new plan.")
	}

	// IAM may not find a new role for some seconds.
	retries := backoff.Policy{First: time.Second, Attempts: 5}
	return retries.Retry(ctx, s.inv.Clock, func(err error) bool { return codes.InError(err, "principal_not_found") }, func() error {
		return storeRules(ctx, s.inv, s.stored, teams.Owns, s.file.Rules(s.roles), policyfile.Last)
	})
}
