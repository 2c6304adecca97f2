package planner

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A removed or replaced resource exists until the cleanup, so a template that is valid by itself may need what a deployed resource still
// holds: a range of addresses, or a target group. This file has what the checks of both share.

// holder is a deployed subnet, listener or listener rule that the plan does not delete first.
type holder struct {
	*state.Resource
	plan      *Stack
	logicalID string
	// change is empty if the plan leaves the resource alone.
	change diff.Change
}

// leaves reports whether the stack stops using the resource.
func (h holder) leaves() bool {
	return h.change.Action == diff.ActionDelete || h.change.Action == diff.ActionReplace
}

// nameIn names the resource in a message about the plan p.
func (h holder) nameIn(p *Stack) string {
	switch {
	case h.plan != p:
		return h.logicalID + " of stack " + h.plan.View.Stack
	case h.change.Action == diff.ActionReplace || h.change.Leftover != "":
		return "the old " + h.logicalID
	}
	return h.logicalID
}

// lifetime says how long the resource exists. It continues a sentence about the resource.
func (h holder) lifetime() string {
	switch {
	case !h.leaves():
		return ""
	case h.change.Retain:
		return ", and is retained"
	}
	return ", and is deleted only at the end of the deploy"
}

// conflict is a change that needs what a holder has.
type conflict struct {
	holder holder
	// certain is true if the change fails, provided that the holder is as its entry in the state says.
	certain bool
	// holds reports whether the live properties of the holder confirm the conflict.
	holds func(live map[string]any) bool
	// problem has no severity and no summary. The summary is subject and predicate, with "would" or "may" between them.
	problem            diag.Diagnostic
	subject, predicate string
}

func (c conflict) report(severity diag.Severity) *diag.Diagnostic {
	d := c.problem
	d.Severity = severity
	d.Summary = c.subject + " may " + c.predicate
	if c.certain {
		d.Summary = c.subject + " would " + c.predicate
	}
	return &d
}

// checkConflicts refuses a subnet that overlaps a deployed one, and a second load balancer for a target group. It only warns of a conflict
// that is not certain, and a stack's own run does not repeat those warnings.
func (c *planning) checkConflicts(ctx context.Context) (diags diag.Diagnostics, _ error) {
	p := c.plan
	if p == nil { // The stack has errors.
		return nil, nil
	}

	plans := c.plansInRegion()
	holders := sync.OnceValue(func() []holder { return holdersIn(plans, p) })

	for _, change := range p.View.Changes {
		alreadyRefused := slices.ContainsFunc(p.lateErrors, func(d diag.Diagnostic) bool { return d.LogicalID == change.LogicalID })
		if !mayConflict(change.Type) || alreadyRefused {
			continue
		}
		found := slices.Concat(p.subnetConflicts(change, holders()), p.targetGroupConflicts(change, holders(), plans, c.Facts.Lookups.Simulated))
		d, err := c.worstConflict(ctx, found)
		if err != nil {
			return nil, err
		}
		if d != nil && (d.Severity == diag.Error || c.at.pass == deploymentPass) {
			d.LogicalID = change.LogicalID
			d.Origin = p.file.Display.Origins[change.LogicalID]
			if slices.ContainsFunc(diags, func(earlier diag.Diagnostic) bool { return earlier.Next == d.Next && earlier.Severity == d.Severity }) {
				d.Next = "" // One edit of a VPC shifts all of its subnets, and the advice for them is the same.
			}
			diags = append(diags, *d)
		}
	}
	return diags.InStack(p.View.Stack), nil
}

func mayConflict(typeName string) bool {
	network := resourcetype.Of(typeName).Network
	return network.DividesVPC || network.ForwardsBy != ""
}

// plansInRegion returns the known plans of the stack's account and region, including its own.
func (c *planning) plansInRegion() []*Stack {
	if c.at.pass == ownRunPass {
		return []*Stack{c.plan}
	}
	return slices.DeleteFunc(slices.Clone(c.preflight.plans), func(other *Stack) bool {
		return other.View.Account != c.plan.View.Account || other.View.Region != c.plan.View.Region
	})
}

// holdersIn returns the holders that exist when p makes its changes. Another stack may delete a resource before that, so its resources
// count only if they stay.
func holdersIn(plans []*Stack, p *Stack) (holders []holder) {
	for _, in := range plans {
		var all []holder
		if in.current != nil {
			for _, id := range slices.Sorted(maps.Keys(in.current.Resources)) {
				if r := in.current.Resources[id]; r != nil && mayConflict(r.ResourceType) {
					all = append(all, holder{Resource: r, plan: in, logicalID: id, change: in.changeOf(id, "")})
				}
			}
		}
		for _, old := range in.unused {
			if in == p && mayConflict(old.Resource.ResourceType) && old.Resource.PhysicalID != "" {
				all = append(all, holder{Resource: old.Resource, plan: in, logicalID: old.LogicalID, change: in.changeOf(old.LogicalID, old.Resource.PhysicalID)})
			}
		}

		holders = append(holders, slices.DeleteFunc(all, func(h holder) bool {
			if in != p {
				return h.leaves() || h.change.MayReplace
			}
			return h.change.DeleteFirst || (h.leaves() && p.deletesFirst(h.change))
		})...)
	}
	return holders
}

// changeOf returns the change of a resource, or that of its leftover with the given physical ID. The result is empty if there is none.
func (p *Stack) changeOf(logicalID, leftover string) diff.Change {
	for _, c := range p.View.Changes {
		if c.LogicalID == logicalID && c.Leftover == leftover {
			return c
		}
	}
	return diff.Change{}
}

// worstConflict returns an error for the first conflict that is confirmed, or else a warning for the first one that remains possible.
func (c *planning) worstConflict(ctx context.Context, conflicts []conflict) (warning *diag.Diagnostic, _ error) {
	// A revert is never refused, and a deploy without validation leaves the verdict to AWS.
	mayRefuse := !c.at.displayed && !c.stack.Restore.Reverts() && !c.req.Options.DisableValidation
	for _, found := range conflicts {
		if found.certain && mayRefuse {
			live, err := c.Live.Read(ctx, found.holder.plan.ref(), found.holder.Resource, provider.Request{})
			if provider.IsNotFound(err) {
				continue
			}
			if err != nil {
				found.problem.Detail += "; it can't be read: " + err.Error()
			}
			found.certain = err == nil && found.holds(live.Properties)
		}

		if found.certain && mayRefuse {
			outdated, err := c.mayBeOutdated(ctx)
			if err != nil {
				return nil, err
			}
			if !outdated {
				return found.report(diag.Error), nil
			}
			found.certain = false
		}

		if warning == nil {
			warning = found.report(diag.Warning)
		}
	}
	return warning, nil
}

// mayBeOutdated reports whether another run may delete a holder before the stack's own run begins. That run then checks again.
func (c *planning) mayBeOutdated(ctx context.Context) (bool, error) {
	if c.at.pass == ownRunPass {
		return false, nil
	}
	return c.outdated(objectstore.Fresh(ctx), c.stack, c.plan.outermost())
}

// knownText returns a value as a string, or "" if it is unknown, secret or made up by the sandbox.
func knownText(v any) string {
	text, _ := v.(string)
	if strings.Contains(text, secret.Mask) || secret.HasReference(text) || madeup.Is(text) {
		return ""
	}
	return text
}

// awaitedID returns the logical ID of the resource whose physical ID an unknown value is, or "". Another attribute, or the Ref of a custom
// resource, may name any resource.
func (p *Stack) awaitedID(v any) string {
	unknown, _ := v.(intrinsic.Unknown)
	if len(unknown.Refs) != 1 {
		return ""
	}

	id, attribute, _ := strings.Cut(unknown.Refs[0], ".")
	r := p.declared[id]
	if r == nil {
		return ""
	}
	attributes := resourcetype.Of(r.Type).IDAttributes
	if len(attributes) == 0 || (attribute != "" && !slices.Contains(attributes, attribute)) {
		return ""
	}
	return id
}

// namesNew reports whether an unknown value is the ID of a resource that the plan certainly creates, so that it differs from all deployed IDs.
func (p *Stack) namesNew(v any) bool { return p.createsCertainly(p.changeOf(p.awaitedID(v), "")) }

// createsCertainly reports whether a change creates a resource, whatever the unknown values turn out to be.
func (p *Stack) createsCertainly(c diff.Change) bool {
	if c.Action != diff.ActionReplace {
		return c.Action == diff.ActionCreate && !c.Adopted && c.Imported == ""
	}
	return !c.Speculative || slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
		return pc.Replacement == schema.ReplaceAlways && p.namesNew(intrinsic.Unknown{Refs: pc.NewRefs})
	})
}
