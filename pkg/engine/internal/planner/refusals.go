package planner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checkDataLoss refuses the changes that would lose data, unless the user has allowed them.
func (c *comparison) checkDataLoss() diag.Diagnostics {
	if c.req.Options.ForceStatefulRecreation {
		return nil
	}
	changes := c.result.Changes
	displaced := leftoverChanges(c.displaced, c.working.Persisted, changes)
	c.exemptClusterMembers(displaced)
	return append(c.withAdviceForNewTypes(guardStateful(withoutPossibleReplacements(changes))), guardDisplaced(displaced)...)
}

// withoutPossibleReplacements leaves out the replacements that the run judges at the write.
func withoutPossibleReplacements(changes []diff.Change) []diff.Change {
	certain := diff.CertaintyOf(changes)
	return slices.DeleteFunc(slices.Clone(changes), func(change diff.Change) bool {
		return change.Action == diff.ActionReplace && !certain.Replaces(change) && len(change.DeletedBefore)+len(change.RebuiltIndexes) == 0
	})
}

// guardStateful reports the replacements that would lose data and the indexes that would be rebuilt.
func guardStateful(changes []diff.Change) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, c := range changes {
		if c.Stateful && len(c.DeletedBefore) > 0 {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: c.LogicalID, Summary: fmt.Sprintf("%s (%s) is stateful or retained, and would be deleted", c.LogicalID, c.Type),
				Detail: "it is a part of " + c.DeletedBefore[0] + ", which is deleted first", Next: "Pass --force-stateful-recreation if that is meant.",
			})
		}
	}
	for _, c := range diff.StatefulReplacements(changes) {
		if len(c.DeletedBefore) > 0 {
			continue
		}
		d := diag.Diagnostic{
			Severity: diag.Error, Code: codes.DataLoss, LogicalID: c.LogicalID,
			Summary: describeLoss(c),
			Detail:  "a property that can't be changed in place has changed: " + strings.Join(replacingPaths(c), ", "),
			Next:    "Pass --force-stateful-recreation if that is meant, set UpdateReplacePolicy: Retain, or revert the change.",
		}
		// These two paths stand for a flag of the command, and are not properties of the template.
		if paths := replacingPaths(c); len(paths) == 1 && (paths[0] == "physicalId" || paths[0] == "provisionedBy") {
			d.Detail = "the command asks to recreate it"
			d.Next = "Pass --force-stateful-recreation if that is meant, or set UpdateReplacePolicy: Retain to keep the old resource."
		}
		diags = append(diags, d)
	}
	for _, c := range changes {
		for _, index := range c.RebuiltIndexes {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: codes.IndexRebuilt, LogicalID: c.LogicalID,
				Summary: fmt.Sprintf("the index %s of %s would be deleted and rebuilt", index, c.LogicalID),
				Detail:  "the keys and the projection of an index can't be changed in place, and its queries fail until it is backfilled",
				Next:    "Add the new index under another name, or pass --force-stateful-recreation to accept the outage.",
			})
		}
	}
	return diags
}

// describeLoss says what the replacement of a stateful resource would lose.
func describeLoss(c diff.Change) string {
	if oldType := cmp.Or(c.OldType, c.Type); resourcetype.Of(oldType).OnlyAddress != "" {
		return fmt.Sprintf("%s (%s) would be replaced and its %s lost", c.LogicalID, c.Type, resourcetype.Address(oldType))
	}
	return fmt.Sprintf("%s (%s) would be replaced and its data lost", c.LogicalID, c.Type)
}

func replacingPaths(c diff.Change) []string {
	var paths []string
	for _, pc := range c.Changes {
		if pc.Replacement != "" {
			paths = append(paths, pc.Path)
		}
	}
	if len(paths) == 0 {
		return []string{"Type"}
	}
	return paths
}

// checkOwnership refuses to work on a stack whose resources are being handed over or moved to another stack, and on a new stack that is
// already deployed under another prefix of the state bucket.
func (c *planning) checkOwnership(ctx context.Context) (diag.Diagnostics, error) {
	s := c.stack
	ws := c.working
	if h := ws.Persisted.Handover(); h != nil {
		return h.Refusal(s.String(), diag.Error), nil
	}
	files := c.States.Of(s.State())
	moving, err := files.Refactoring(ctx)
	if err != nil {
		return nil, err
	}
	if moving || ws.Persisted != nil && len(ws.Persisted.Moves()) > 0 {
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "resources of stack " + s.Name + " are being moved to or from another stack",
			Detail: "cdkd refactor has begun the move and not finished it",
			Next:   "Run cdkd refactor again to finish the move, or with --revert to revert it.",
		}}, nil
	}
	if ws.Persisted != nil {
		return nil, nil
	}
	prefix, err := files.PrefixOf(ctx)
	if err != nil || prefix == "" || prefix == files.Prefix() {
		return nil, err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "stack_under_other_prefix", Summary: fmt.Sprintf("stack %s is deployed under the prefix %s of this bucket", s.Name, prefix),
		Detail: "the stack would have two states, each with some of its resources",
		Next:   "Use the other prefix, or give this stack another name.",
	}}, nil
}

// checkProtection refuses to destroy a protected stack.
func (c *planning) checkProtection() diag.Diagnostics {
	if c.stack.Part.Emptied {
		return nil
	}
	return c.refuseProtected("Set terminationProtection to false in the app and deploy it, or pass --remove-protection.")
}

// checkProtectionOfEmptied refuses a deploy that would destroy a protected stack because its template has no resources.
func (c *planning) checkProtectionOfEmptied() diag.Diagnostics {
	if !c.stack.Part.Emptied {
		return nil
	}
	data := stackgroup.DataOf(c.working.Persisted).Sentence()
	return c.refuseProtected(data, " Keep a resource in the stack, or run ", diag.Slipway("destroy").On(c.stack.StackRef).Flags("--remove-protection"), ".")
}

func (c *planning) refuseProtected(next ...any) diag.Diagnostics {
	if c.req.Options.RemoveProtection || c.working.Group.Preview || !c.working.Protected(c.stack.TerminationProtection) {
		return nil
	}
	return diag.Diagnostics{{Severity: diag.Error, Summary: "stack " + c.stack.Name + " is protected against termination"}}.WithNext(next...)
}

// checkJournal refuses a run whose close could not read the rollback journal, to append to it or to delete it. A diff does neither.
// It also notes what the plan needs from the journal, which saves a second read.
func (c *planning) checkJournal(ctx context.Context) (diag.Diagnostics, error) {
	journal, _, err := c.States.Of(c.stack.State()).LoadJournal(ctx)
	if err == nil && c.at.command == runlog.CommandDeploy {
		c.plan.file.Journaled = c.working.UnstableIn(journal)
		c.working.RememberUnstable(c.plan.file.Journaled)
	}

	c.lacksJournal = state.IsNotFound(err)
	if c.lacksJournal || c.at.displayed {
		return nil, nil
	}
	return nil, err
}

// checkStackName refuses a new stack whose name is not valid in CloudFormation. It skips existing stacks, which keep their names.
func (c *planning) checkStackName() diag.Diagnostics {
	if c.working.Persisted != nil || state.ValidStackName(c.stack.Name) {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "the name of the stack is not allowed", Detail: "it must be a letter, then letters, digits and hyphens, 128 characters at most",
		Next: "Give the stack another stackName.",
	}}
}

// checkDependsOn refuses a DependsOn that names a resource whose condition is false, as CloudFormation does.
func (c *comparison) checkDependsOn() diag.Diagnostics {
	t := c.template
	conditions := c.facts.Conditions
	var diags diag.Diagnostics
	for _, id := range t.Order {
		if !t.Live(id, conditions) {
			continue
		}
		for _, on := range slices.Compact(slices.Sorted(slices.Values(t.Resources[id].DependsOn))) {
			if r := t.Resources[on]; r != nil && !t.Live(on, conditions) {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, LogicalID: id, Path: "DependsOn", Summary: id + " depends on " + on + ", which is not created",
					Detail: "the condition " + r.Condition + " does not hold", Next: "Give " + id + " the same condition, or take the DependsOn out.",
				})
			}
		}
	}
	return diags
}

// checkTimeouts refuses the resource timeouts of an upload or a flow that are not valid.
func (c *planning) checkTimeouts() diag.Diagnostics {
	if err := c.req.Options.ResourceTimeouts.Check(); err != nil {
		return diag.From(err)
	}
	return nil
}
