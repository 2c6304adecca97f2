package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file applies the restore.Spec of a request. It has no effect on a deploy without one.

// edit changes the state that the plan starts from, in memory.
func (c *comparison) edit(change func(*workingstate.State)) {
	ws := c.working
	ws.Record, ws.Masked = workingstate.CopyRecord(ws.Persisted, c.stack.StackRef), maps.Clone(ws.Masked)
	change(ws)
	ws.Persisted = ws.Record
}

// prepareRestore finds the retained resources that can be used again, and pins the version's dynamic references.
func (c *comparison) prepareRestore(ctx context.Context) error {
	part := c.stack.Restore.Of(c.stack.Name)
	c.reusable = workingstate.Reusable{Entries: map[string]*state.Resource{}, Required: c.stack.Restore.Reverts()}
	if err := c.findReusable(ctx, part); err != nil {
		return err
	}
	if part.Version != nil {
		c.pinReferences(part.Version.References)
	}
	return nil
}

// findReusable fills c.reusable with the resources that still exist and have no other owner.
func (c *comparison) findReusable(ctx context.Context, part restore.Stack) error {
	candidates := map[string]*state.Resource{}
	maps.Copy(candidates, part.Retained)
	tracked := map[string]bool{}
	if part.Version != nil {
		for _, o := range c.working.AllUnused() {
			if part.Version.IDs[o.LogicalID] == restore.ID(o.Resource) {
				candidates[o.LogicalID] = o.Resource
				// Another stack may have imported a store that waits for its release.
				tracked[o.LogicalID] = !slices.ContainsFunc(c.working.Cleanup, func(old state.OldHalf) bool { return old.Retained && old.Resource == o.Resource })
			}
		}
	}
	owners := &ownerSearch{comparison: c}
	for _, id := range slices.Sorted(maps.Keys(candidates)) {
		r := candidates[id]
		wanted := c.template.Live(id, c.facts.Conditions) && c.template.Resources[id].Type == r.ResourceType
		if !wanted || resourcetype.IsStack(r.ResourceType) || physical.SameID(c.working.Record.Resources[id], r) {
			continue
		}
		live, err := c.Live.Probe(ctx, c.stack.StackRef, r)
		if err != nil {
			return err
		}
		if !live.Exists || live.Unreadable {
			continue
		}
		if !tracked[id] {
			obstacle, err := owners.obstacle(ctx, r)
			if err != nil {
				return err
			}
			if obstacle != "" {
				c.differs(id, "%s is not used again, because %s", r.PhysicalID, obstacle)
				continue
			}
			c.checkUndeclared(id, r, live.Properties)
			var unread []string
			if r == part.Retained[id] { // A later deploy may have changed the resource before it left the state.
				t, _ := c.facts.Types.Lookup(r.ResourceType)
				unread = resend.Unread(t, r, live.Properties)
			}
			r = workingstate.Refreshed(r, live.Properties, unread)
		}
		c.reusable.Entries[id] = r
	}
	return nil
}

// checkUndeclared warns of the properties of a retained resource that have changed since its entry was saved, and that neither that entry
// nor the template declares. The deploy leaves them, because nothing shows that a template has set them.
func (c *comparison) checkUndeclared(id string, r *state.Resource, live map[string]any) {
	found, _ := drift.Subject{Resource: r}.Compare(live)
	names := slices.DeleteFunc(drift.Properties(found), func(name string) bool {
		declared := r.Properties[name] != nil || c.template.Resources[id].Properties[name] != nil
		// Unlike a drift check, the probe reads no optional properties, and its secrets are not redacted.
		return declared || live[name] == nil || secrets.HasMask(r.ObservedProperties[name])
	})
	if len(names) > 0 {
		c.differs(id, "%s keeps its changed %s, which the version does not declare; %s shows the change afterwards", r.PhysicalID,
			strings.Join(names, ", "), diag.Slipway("drift"))
	}
}

// ownerSearch finds out whether somebody has taken over a retained resource. It reads the states of the account once.
type ownerSearch struct {
	*comparison
	byKey  map[string]workingstate.Owner
	unread []state.Ref
}

func (s *ownerSearch) note(o workingstate.Owner, owned *state.Resource) {
	for _, key := range physical.Keys(o.Region, owned) {
		s.byKey[key] = o
	}
}

// obstacle says why a resource may have another owner. It returns "" if it has none.
func (s *ownerSearch) obstacle(ctx context.Context, r *state.Resource) (string, error) {
	if s.byKey == nil {
		s.byKey = map[string]workingstate.Owner{}
		var err error
		s.unread, err = workingstate.VisitOwned(ctx, s.Runs.Store, s.States, s.stack.Account, s.note)
		if err != nil {
			return "", err
		}
	}
	for _, key := range physical.Keys(s.stack.Region, r) {
		if o, owned := s.byKey[key]; owned {
			return "it is " + o.Label + " of stack " + o.Stack + " now", nil
		}
	}
	if len(s.unread) > 0 {
		return "the state of stack " + s.unread[0].Stack + " can't be read, and may have it", nil
	}
	ref, known := intrinsic.Ref(s.facts.Scope(s.template), diff.Readable(r))
	if s.CloudFormation == nil || !known {
		return "", nil
	}
	stack, err := s.CloudFormation.CloudFormation(ctx, nil).Owner(ctx, r.ResourceType, physical.Text(ref))
	refused, err := runstore.AsDiagnostics(err)
	switch {
	case len(refused) > 0:
		return "it is not known whether a CloudFormation stack has it: " + refused[0].Summary, nil
	case stack != "":
		return "the CloudFormation stack " + stack + " has it now", nil
	}
	return "", err
}

// pinReferences gives the dynamic references to plain SSM parameters the values of a version. A property that has another value now is
// sent again, even if the comparison finds no change.
func (c *comparison) pinReferences(version map[string][]state.Resolved) {
	for _, id := range slices.Sorted(maps.Keys(version)) {
		if c.plan.file.Pinned == nil {
			c.plan.file.Pinned = map[string]map[string]string{}
		}
		c.plan.file.Pinned[id] = restore.Pins(version[id])
		current := c.working.Record.Resources[id]
		if current == nil || c.reusable.Entries[id] != nil {
			continue
		}
		sent := current.ResolvedProperties()
		for _, was := range version[id] {
			if now, _ := jsonvalue.At(sent, was.Path); now != was.Value {
				c.rewrites = append(c.rewrites, SlotEdit{LogicalID: id, Rewrite: was.Path[0]})
			}
		}
	}
	if len(c.rewrites) > 0 {
		c.edit(func(ws *workingstate.State) { ApplySlotEdits(ws, c.rewrites) })
	}
}

// keepRewrites adds the properties that are sent again to the edits of the plan.
func (c *comparison) keepRewrites(context.Context) error {
	c.plan.file.Slots = slices.Concat(c.rewrites, c.plan.file.Slots)
	return nil
}

// warnOfRevert warns of each way in which the result of a revert will differ from its version.
func (c *comparison) warnOfRevert() diag.Diagnostics {
	if !c.stack.Restore.Reverts() {
		return nil
	}
	version := c.stack.Restore.Of(c.stack.Name).Version
	for _, change := range c.result.Changes {
		if change.Action == diff.ActionCreate || change.Action == diff.ActionReplace {
			c.checkRecreated(change, version)
		} else if version == nil && change.Action == diff.ActionUpdate && secret.HasReference(c.result.Desired[change.LogicalID]) {
			c.differs(change.LogicalID, "the version has no record of the values of its dynamic references, so it gets the present ones")
		}
	}
	for _, key := range c.facts.Unplanned() {
		var was string
		var recorded bool
		if version != nil {
			was, recorded = version.Outside[key]
		}
		switch {
		case recorded && was != c.facts.Outside[key]:
			c.differs("", "%s has changed since that version, and the stack gets its present value", key)
		case !recorded && restore.IsSSMKey(key):
			c.differs("", "the version has no record of %s, so the stack gets its present value", key)
		}
	}
	return c.differences
}

// checkRecreated warns if a resource that a revert creates takes the place of one that had data, or that still exists.
func (c *comparison) checkRecreated(change diff.Change, version *restore.Snapshot) {
	id := change.LogicalID
	stateful := planrisk.IsStateful(change.Type) && !restore.MayStartEmpty(change.Type)
	switch {
	case stateful && version == nil:
		c.differs(id, "it is created empty, because the version has no record of its resources; %s can bring a retained one back", diag.Slipway("import"))
	case version == nil && (diff.Retained(change.DeletionPolicy) || change.UpdateReplacePolicy == "Retain"):
		c.differs(id, "it is created again, although the resource of that version may have been retained")
	case version == nil:
	case stateful:
		c.differs(id, "it is created empty, without the data of %s", version.IDs[id])
	case c.reusable.Entries[id] != nil || !change.DeleteFirst && !change.Speculative && version.IDs[id] == restore.ID(c.working.Record.Resources[id]):
		c.differs(id, "%s still exists, but it can't be updated to match that version, so a new resource takes its place", version.IDs[id])
	}
}

// differs notes a difference between the result of a revert and its version.
func (c *comparison) differs(logicalID, format string, args ...any) {
	c.differences = append(c.differences, diag.Diagnostic{
		Severity: diag.Warning, Code: codes.RevertDiffers, LogicalID: logicalID, Summary: restore.SummaryDiffers,
	}.WithDetail(diag.Sayf(format, args...)))
}
