package statecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Push replaces a stack's state. The current state may be damaged or deleted.
func Push(ctx context.Context, s *task.Session) error {
	var in tasks.PushInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	if st.SidecarDamage != nil {
		return st.SidecarDamage
	}
	rec, err := state.Decode(in.Record)
	if err != nil {
		return diag.From(err).InStack(st.Name)
	}
	l := st.Working
	problems := validateState(rec, st.StackRef)
	if l.Persisted != nil && !s.Request.Options.Force {
		problems = append(problems, checkIsEdit(l.Persisted, rec)...)
		err = st.RequireIdle(ctx)
	}
	if err := cmp.Or(problems.InStack(st.Name).Err(), err); err != nil {
		return err
	}
	if err := checkOthers(ctx, s, st, rec); err != nil {
		return err
	}
	if l.Persisted == nil && l.Generation == nil {
		// The state was deleted by hand, and its sidecar may still have the parameters.
		l.Inherit(st.Account)
		st.Generation = *cmp.Or(l.Generation, &st.Generation)
	}
	report := tasks.EditReport{Edits: replaceEdits(st, rec)}
	l.Record = rec
	l.Changed = len(report.Edits) > 0
	s.Report = report
	return nil
}

// checkOthers refuses a new state that takes a resource from another stack, or removes an export that another stack imports.
func checkOthers(ctx context.Context, s *task.Session, st *task.Stack, rec *state.Record) error {
	if err := s.LockOwners(ctx); err != nil {
		return err
	}
	exports := rec.Exports()
	gone := slices.DeleteFunc(slices.Sorted(maps.Keys(st.Working.Record.Exports())), func(name string) bool { return exports[name] != nil })
	return cmp.Or(requireUnowned(ctx, s, st, rec), requireUnimported(ctx, s, st, gone, nil))
}

func fieldError(id, field, summary, next string) diag.Diagnostic {
	return diag.Diagnostic{Severity: diag.Error, Code: "invalid_state", LogicalID: id, Path: field, Summary: summary, Next: next}
}

// validateState returns the errors that make a state invalid for the stack, even with --force.
func validateState(rec *state.Record, ref addrs.StackRef) (problems diag.Diagnostics) {
	const next = "Correct the file."
	if rec.StackName != ref.Name {
		problems = append(problems, fieldError("", "stackName", fmt.Sprintf("the state is that of stack %q", rec.StackName), "Push it to that stack."))
	}
	if rec.Region != "" && partition.Region(rec.Region) != partition.Region(ref.Region) {
		problems = append(problems, fieldError("", "region", fmt.Sprintf("the state is that of region %q, not of %s", rec.Region, ref.Region), "Leave out --region."))
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		for _, rule := range []struct {
			holds          bool
			field, summary string
		}{
			{logicalID().MatchString(id), "", "that is not a valid logical ID"},
			{r.PhysicalID != "", "physicalId", "the resource has no physical ID"},
			{strings.Contains(r.ResourceType, "::"), "resourceType", "that is not a valid resource type"},
			{slices.Contains([]string{"", "sdk", "cc-api"}, r.ProvisionedBy), "provisionedBy", "it must be sdk or cc-api"},
			{slices.Contains([]string{"", "Delete", "Retain", "RetainExceptOnCreate", "Snapshot"}, r.DeletionPolicy), "deletionPolicy", "there is no such policy"},
			{slices.Contains([]string{"", "Delete", "Retain", "Snapshot"}, r.UpdateReplacePolicy), "updateReplacePolicy", "there is no such policy"},
		} {
			if !rule.holds {
				problems = append(problems, fieldError(id, rule.field, rule.summary, next))
			}
		}
	}
	return problems
}

// checkIsEdit returns the reasons why rec is not an edit of the current state.
func checkIsEdit(current, rec *state.Record) (problems diag.Diagnostics) {
	const again = "Pull the state again and repeat the edit, or pass --force."
	if rec.StackInstanceID != current.StackInstanceID {
		problems = append(problems, fieldError("", "stackInstanceId", "the state is that of another instance of the stack", again))
	} else if rec.LastModified != current.LastModified && len(changedFields(current, rec)) > 0 {
		problems = append(problems, fieldError("", "lastModified", "the state has changed since this file was pulled", again))
	}
	unknown := func(id string, fields, known map[string]json.RawMessage) {
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if known[name] == nil {
				problems = append(problems, fieldError(id, name, "this field is not known", "Correct its name, or pass --force to keep it."))
			}
		}
	}
	unknown("", rec.OptionalKeys(), current.OptionalKeys())
	known := map[string]json.RawMessage{}
	for _, r := range current.Resources {
		maps.Copy(known, r.OptionalKeys())
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		unknown(id, rec.Resources[id].OptionalKeys(), known)
	}
	return problems
}

// identity returns a key that is unique among the resources of an account and region. It returns "" if the physical ID is not unique, as
// for a custom resource or for a resource that is named within another one.
func identity(r *state.Resource) string {
	t, known := schema.Lookup(r.ResourceType)
	if !known || provider.IsCustom(r.ResourceType) || !strings.HasPrefix(r.PhysicalID, "arn:") && (len(t.PrimaryIdentifier) != 1 || !t.Provisionable) {
		return ""
	}
	return r.ResourceType + " " + r.PhysicalID
}

// requireUnowned refuses resources that are new to the state and already have an owner, in this stack or in another stack of the account
// and region.
func requireUnowned(ctx context.Context, s *task.Session, st *task.Stack, rec *state.Record) error {
	added := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if r := rec.Resources[id]; identity(r) != "" && !physical.SameID(st.Working.Record.Resources[id], r) {
			added[identity(r)] = id
		}
	}
	known := tracked(st.Working.Record)
	for _, o := range rec.Orphans {
		if key := identity(o.Resource); key != "" && added[key] == "" && !slices.ContainsFunc(known, func(r *state.Resource) bool { return physical.SameID(r, o.Resource) }) {
			added[key] = o.LogicalID
		}
	}
	if len(added) == 0 {
		return nil
	}
	var problems diag.Diagnostics
	refuse := func(id, owner string) {
		problems = append(problems, fieldError(id, "physicalId", "the resource belongs to "+owner, "Take it out of one of the two."))
	}
	for _, owner := range slices.Sorted(maps.Keys(rec.Resources)) {
		if id := added[identity(rec.Resources[owner])]; id != "" && id != owner {
			refuse(id, st.Name+"/"+owner)
		}
	}
	_, err := s.VisitOwned(ctx, st.Account, func(h task.OwnedResource, r *state.Resource) {
		if id := added[identity(r)]; id != "" && h.Stack != st.Name && h.Region == partition.Region(st.Region) {
			refuse(id, h.Stack+"/"+h.Label)
		}
	})
	return cmp.Or(err, problems.InStack(st.Name).Err())
}

// replaceEdits lists the differences between rec and the stack's state. It drops the digests of secrets of each resource that rec removes
// or exchanges for another one.
func replaceEdits(st *task.Stack, rec *state.Record) []tasks.Edit {
	l := st.Working
	edits := []tasks.Edit{}
	if l.Persisted == nil {
		edits = append(edits, recordEdit(st, "", nil, tasks.Edit{Action: tasks.Added}))
	} else if fields := slices.DeleteFunc(changedFields(l.Persisted, rec), func(name string) bool { return name == "resources" }); len(fields) > 0 {
		edits = append(edits, recordEdit(st, "", nil, tasks.Edit{Action: tasks.Changed, Fields: fields}))
	}
	all := maps.Clone(l.Record.Resources)
	maps.Copy(all, rec.Resources)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		was := l.Record.Resources[id]
		now := rec.Resources[id]
		e := tasks.Edit{Action: tasks.Changed}
		switch {
		case was == nil:
			e.Action = tasks.Added
		case now == nil:
			e.Action = tasks.Forgotten
		default:
			if e.Fields = changedFields(was, now); len(e.Fields) == 0 {
				continue
			}
		}
		if was != nil && !physical.SameID(was, now) {
			l.SetDigests(id, nil)
			if now != nil {
				edits = append(edits, recordEdit(st, id, was, tasks.Edit{Action: tasks.Forgotten}))
			}
		}
		edits = append(edits, recordEdit(st, id, all[id], e))
	}
	return slices.Concat(edits, orphanEdits(st, tasks.Forgotten, l.Record, rec), orphanEdits(st, tasks.Added, rec, l.Record))
}

// orphanEdits lists the orphans of one state that another state does not track.
func orphanEdits(st *task.Stack, action string, from, other *state.Record) (edits []tasks.Edit) {
	known := tracked(other)
	for _, o := range from.Orphans {
		if !slices.ContainsFunc(known, func(r *state.Resource) bool { return physical.SameID(r, o.Resource) }) {
			edits = append(edits, recordEdit(st, o.LogicalID, o.Resource, tasks.Edit{Action: action}))
		}
	}
	return edits
}

// changedFields names the fields in which two states, or two resource entries, differ. It ignores lastModified.
func changedFields(was, now json.Marshaler) []string {
	var fields [2]map[string]any
	for i, record := range []json.Marshaler{was, now} {
		body, _ := record.MarshalJSON() // it was decoded from JSON
		_ = format.Unmarshal(body, &fields[i])
	}
	return slices.DeleteFunc(collections.UnionKeys(fields[0], fields[1]), func(name string) bool {
		return name == "lastModified" || reflect.DeepEqual(fields[0][name], fields[1][name])
	})
}
