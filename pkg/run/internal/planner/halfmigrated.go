package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/stacklinks"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Deploying a stack that CloudFormation manages creates a duplicate. That is harmless only if the duplicates form a complete second app.
// A migrated reader would switch to the duplicate's empty resources, and a duplicate reader would work on the original's data.

// Deployable is All for a deploy or its plan. It leaves out the stacks that have to stay with CloudFormation, and removes them from req.
// It also judges who has published the assets. In a plan run it marks the omitted assets that the deploy won't look for.
func (planner Planner) Deployable(ctx context.Context, req *request.Request) ([]*Stack, diag.Diagnostics, error) {
	plans, diags, err := planner.withoutStaying(ctx, req)
	if err == nil && !diags.HasErrors() {
		var more diag.Diagnostics
		more, err = planner.JudgeAssets(ctx, req, plans)
		diags = append(diags, more...)
	}
	if err == nil && !diags.HasErrors() && req.Command == runlog.CommandPlan {
		markUnchanged(ctx, req, plans)
	}
	return plans, diags, err
}

func (planner Planner) withoutStaying(ctx context.Context, req *request.Request) ([]*Stack, diag.Diagnostics, error) {
	plans, diags, err := planner.inOrderOfReads(ctx, req)
	deploys := req.Command == runlog.CommandDeploy || req.Of == runlog.CommandDeploy
	checked := planner.CloudFormation != nil && !req.Options.NoCloudFormation && !req.Options.Group.Preview
	if err != nil || !deploys || !checked || len(req.Links) == 0 {
		return plans, diags, err
	}
	var staying []runlog.StackRef
	switch {
	case req.PlanRun != "":
		var shown runstore.PlanViews
		if err = runstore.Get(ctx, planner.Objects, runstore.ViewsKey(req.PlanRun), &shown); runstore.IsAbsent(err) {
			err = nil
		}
		staying = shown.LeftOut
	case diags.HasErrors() || slices.ContainsFunc(plans, func(p *Stack) bool { return p.View.Duplicate }):
		if staying, err = planner.staying(ctx, *req); err != nil && diags.HasErrors() {
			return plans, diags, nil // The deploy is refused anyway.
		}
	}
	if err != nil || len(staying) == 0 {
		return plans, diags, err
	}
	names := strings.Join(collections.Map(staying, func(s runlog.StackRef) string { return s.Name }), ", ")
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "managed_by_cloudformation", Summary: "these stacks are left out, because CloudFormation manages them: " + names,
		Detail: "a second copy would be connected to the stacks that are in use, so their outputs are read from CloudFormation",
		Next:   "Deploy them with `cdk deploy --exclusively`, or take them over with `slipway migrate --all`.",
	}
	rest := without(*req, staying)
	inRollout := req.Audit != nil && req.Audit.Rollout != "" // A rollout has to be able to revert each of its stacks.
	if len(rest.Stacks) == 0 || rest.Stacks[0].Part.Pruned || inRollout {
		d.Severity = situationOf(*req).severity()
		d.Summary = "these stacks can't be deployed, because CloudFormation manages them: " + names
		d.Detail = "a second copy would be connected to the stacks that are in use"
		return plans, append(diags, d), nil
	}
	*req = rest
	if plans, diags, err = planner.All(ctx, rest); len(plans) > 0 {
		plans[0].leftOut = staying
	}
	return plans, append(diags, d), err
}

// without returns a request without some of its stacks, and without the assets that only they use.
func without(req request.Request, stacks []runlog.StackRef) request.Request {
	gone := map[string]bool{}
	req.Stacks = slices.DeleteFunc(slices.Clone(req.Stacks), func(s request.Stack) bool {
		gone[s.ID()] = slices.Contains(stacks, s.StackRef)
		return gone[s.ID()]
	})
	used := map[string]bool{}
	for i, s := range req.Stacks {
		req.Stacks[i].DependsOn = slices.DeleteFunc(slices.Clone(s.DependsOn), func(id string) bool { return gone[id] })
		for _, id := range s.Assets {
			used[id] = true
		}
	}
	req.Assets = slices.DeleteFunc(slices.Clone(req.Assets), func(a request.Asset) bool { return !used[a.ID] })
	return req
}

// managers says which tools have a stack. checked is false if CloudFormation could not be asked.
type managers struct{ slipway, cloudFormation, checked bool }

func (m managers) onlyCloudFormation() bool  { return m.cloudFormation && !m.slipway }
func (m managers) notInCloudFormation() bool { return m.checked && !m.cloudFormation }

// staying returns the stacks of a request that must not be duplicated.
func (planner Planner) staying(ctx context.Context, req request.Request) (staying []runlog.StackRef, err error) {
	of := map[runlog.StackRef]managers{}
	duplicates := map[runlog.StackRef]bool{}
	for _, s := range req.Stacks {
		if of[s.StackRef], err = planner.managersOf(ctx, req, s.StackRef); err != nil {
			return nil, err
		}
		if of[s.StackRef].onlyCloudFormation() {
			duplicates[s.StackRef] = true
		}
	}
	if len(duplicates) == 0 {
		return nil, nil
	}
	for _, l := range req.Links {
		for _, s := range []runlog.StackRef{l.Reader, l.Source} {
			if _, known := of[s]; !known && err == nil {
				of[s], err = planner.managersOf(ctx, req, s)
			}
		}
	}
	stays := mustStay(req.Links, of, duplicates)
	for _, s := range req.Stacks {
		if stays[s.StackRef] {
			staying = append(staying, s.StackRef)
		}
	}
	return staying, err
}

// mustStay finds the stacks of CloudFormation that a stack outside it reads, and the duplicates that would read an original. The same then
// holds for the stacks that are linked to those.
func mustStay(links []stacklinks.Link, of map[runlog.StackRef]managers, duplicates map[runlog.StackRef]bool) map[runlog.StackRef]bool {
	stays := map[runlog.StackRef]bool{}
	for found := -1; found < len(stays); {
		found = len(stays)
		for _, l := range links {
			source := of[l.Source]
			if source.onlyCloudFormation() && (of[l.Reader].notInCloudFormation() || stays[l.Reader]) {
				stays[l.Source] = true
			}
			migrated := source.slipway && source.notInCloudFormation()
			unselected := source.onlyCloudFormation() && !duplicates[l.Source]
			if duplicates[l.Reader] && (migrated || unselected || stays[l.Source]) {
				stays[l.Reader] = true
			}
		}
	}
	return stays
}

// managersOf looks for a stack of the app with the role of a selected stack of its account.
func (planner Planner) managersOf(ctx context.Context, req request.Request, stack runlog.StackRef) (m managers, err error) {
	i := slices.IndexFunc(req.Stacks, func(s request.Stack) bool { return s.Account == stack.Account })
	if i < 0 {
		return m, nil
	}
	files, err := planner.States.Find(ctx, stack)
	var etag string
	if err == nil {
		etag, err = files.ETag(ctx)
	}
	if err != nil {
		_, err = runstore.AsDiagnostics(err) // The plan of the stack reports a refusal.
		return m, err
	}
	ctx = request.Stack{StackRef: stack, Role: req.Stacks[i].Role}.Acting(ctx, req.RunID)
	existing, unchecked := planner.CloudFormation.CloudFormation(ctx, nil).Stack(ctx, stack.Name)
	_, err = runstore.AsDiagnostics(unchecked)
	return managers{slipway: etag != "", cloudFormation: existing != nil && !existing.Empty(), checked: unchecked == nil}, err
}
