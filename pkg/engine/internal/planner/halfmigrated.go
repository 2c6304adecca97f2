package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Deploying a stack that CloudFormation manages creates a duplicate. That is harmless only if the duplicates form a complete second app.
// A migrated reader would switch to the duplicate's empty resources, and a duplicate reader would work on the original's data.

// omission has the stacks that have to stay with CloudFormation.
type omission struct {
	stacks []addrs.StackRef
	// impossible is true if the deploy can't do without them.
	impossible bool
}

// leaveOutStaying is the revision that takes those stacks out of a deploy.
func (d *deployment) leaveOutStaying(ctx context.Context) (bool, error) {
	req := d.req
	if !d.diags.HasErrors() {
		if err := d.findTwins(ctx); err != nil {
			return false, err
		}
	}
	checked := d.CloudFormation != nil && !req.Options.NoCloudFormation && !req.Options.Group.Preview
	if d.leaving != nil || d.at.command != runlog.CommandDeploy || !checked || len(req.Links) == 0 {
		return false, nil
	}
	staying, err := d.findStaying(ctx)
	if err != nil || len(staying) == 0 {
		return false, err
	}
	rest := without(req, staying)
	inRollout := req.Audit != nil && req.Audit.Rollout != "" // A rollout has to be able to revert each of its stacks.
	d.leaving = &omission{stacks: staying, impossible: len(rest.Stacks) == 0 || rest.Stacks[0].Part.Pruned || inRollout}
	if d.leaving.impossible {
		return false, nil
	}
	d.req = rest
	d.startOver()
	d.destinations.stop()
	d.destinations = d.startDestinationCheck(ctx, rest)
	return true, nil
}

// findStaying asks CloudFormation about the linked stacks only if the plans suggest that it has one.
func (d *deployment) findStaying(ctx context.Context) (staying []addrs.StackRef, err error) {
	switch {
	case d.req.PlanRun != "":
		var shown runstore.PlanViews
		if err = runstore.Get(ctx, d.Objects, runstore.ViewsKey(d.req.PlanRun), &shown); runstore.IsAbsent(err) {
			err = nil
		}
		return shown.LeftOut, err
	case d.diags.HasErrors():
		if staying, err = d.staying(ctx, d.req); err != nil {
			return nil, nil // The deploy is refused anyway.
		}
		return staying, nil
	case slices.ContainsFunc(d.plans, func(p *Stack) bool { return p.View.Duplicate }):
		return d.staying(ctx, d.req)
	}
	return nil, nil
}

// checkOmitted names the stacks that stay with CloudFormation. It refuses a deploy that can't do without them.
func (d *deployment) checkOmitted() diag.Diagnostics {
	if d.leaving == nil {
		return nil
	}
	names := strings.Join(collections.Map(d.leaving.stacks, func(s addrs.StackRef) string { return s.Name }), ", ")
	found := diag.Diagnostic{
		Severity: diag.Warning, Summary: "these stacks are left out, because CloudFormation manages them: " + names,
		Detail: "a second copy would be connected to the stacks that are in use, so their outputs are read from CloudFormation",
	}.WithNext("Deploy them with `cdk deploy --exclusively`, or take them over with ", diag.Slipway("migrate").On(d.leaving.stacks...), ".")
	if d.leaving.impossible {
		found.Severity = diag.Error
		found.Summary = "these stacks can't be deployed, because CloudFormation manages them: " + names
		found.Detail = "a second copy would be connected to the stacks that are in use"
	}
	return diag.Diagnostics{found}
}

// without returns a request without some of its stacks, and without the assets that only they use.
func without(req request.Request, stacks []addrs.StackRef) request.Request {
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
func (planner Planner) staying(ctx context.Context, req request.Request) (staying []addrs.StackRef, err error) {
	of := map[addrs.StackRef]managers{}
	duplicates := map[addrs.StackRef]bool{}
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
		for _, s := range []addrs.StackRef{l.Reader, l.Source} {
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
func mustStay(links []assembly.Link, of map[addrs.StackRef]managers, duplicates map[addrs.StackRef]bool) map[addrs.StackRef]bool {
	stays := map[addrs.StackRef]bool{}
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
func (planner Planner) managersOf(ctx context.Context, req request.Request, stack addrs.StackRef) (m managers, err error) {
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
