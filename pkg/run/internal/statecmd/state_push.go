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

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Push replaces a record, also a damaged one, or brings one back.
func Push(ctx context.Context, s *Session) error {
	var in tasks.PushInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	rec, err := state.Decode(in.Record)
	if err != nil {
		return diag.From(err).InStack(st.Name)
	}
	l := st.Ledger
	wrong := misfits(rec, st.StackRef)
	if l.Stands != nil && !s.Request.Options.Force {
		wrong = append(wrong, departures(l.Stands, rec)...)
		err = st.Settled(ctx)
	}
	if err := cmp.Or(wrong.InStack(st.Name).Err(), err); err != nil {
		return err
	}
	if err := checkOthers(ctx, s, st, rec); err != nil {
		return err
	}
	if l.Stands == nil && l.Generation == nil {
		// The state was deleted by hand, and its sidecar may still have the parameters.
		l.Inherit(st.Account)
		st.Generation = *cmp.Or(l.Generation, &st.Generation)
	}
	report := tasks.EditReport{Edits: replaced(st, rec)}
	l.Record, l.Changed, s.Report = rec, len(report.Edits) > 0, report
	return nil
}

// checkOthers refuses a new state that takes a resource from another stack, or removes an export that another stack imports.
func checkOthers(ctx context.Context, s *Session, st *Stack, rec *state.Record) error {
	if err := s.LockOwners(ctx); err != nil {
		return err
	}
	exports := rec.Exports()
	gone := slices.DeleteFunc(slices.Sorted(maps.Keys(st.Ledger.Record.Exports())), func(name string) bool { return exports[name] != nil })
	return cmp.Or(unowned(ctx, s, st, rec), unimported(ctx, s, st, gone, nil))
}

func wrongMember(id, member, summary, next string) diag.Diagnostic {
	return diag.Diagnostic{Severity: diag.Error, LogicalID: id, Path: member, Summary: summary, Next: next}
}

// misfits are what no record of the stack may say.
func misfits(rec *state.Record, ref runlog.StackRef) (wrong diag.Diagnostics) {
	const next = "Correct the file."
	if rec.StackName != ref.Name {
		wrong = append(wrong, wrongMember("", "stackName", fmt.Sprintf("the state is that of stack %q", rec.StackName), "Push it to that stack."))
	}
	if rec.Region != "" && state.Region(rec.Region) != state.Region(ref.Region) {
		wrong = append(wrong, wrongMember("", "region", fmt.Sprintf("the state is that of region %q, not of %s", rec.Region, ref.Region), "Leave out --region."))
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		for _, rule := range []struct {
			holds           bool
			member, summary string
		}{
			{logicalID().MatchString(id), "", "that is not a valid logical ID"},
			{r.PhysicalID != "", "physicalId", "the resource has no physical ID"},
			{strings.Contains(r.ResourceType, "::"), "resourceType", "that is not a valid resource type"},
			{slices.Contains([]string{"", "sdk", "cc-api"}, r.ProvisionedBy), "provisionedBy", "it must be sdk or cc-api"},
			{slices.Contains([]string{"", "Delete", "Retain", "RetainExceptOnCreate", "Snapshot"}, r.DeletionPolicy), "deletionPolicy", "there is no such policy"},
			{slices.Contains([]string{"", "Delete", "Retain", "Snapshot"}, r.UpdateReplacePolicy), "updateReplacePolicy", "there is no such policy"},
		} {
			if !rule.holds {
				wrong = append(wrong, wrongMember(id, rule.member, rule.summary, next))
			}
		}
	}
	return wrong
}

// departures say why a record is not an edit of the one that stands.
func departures(stands, rec *state.Record) (wrong diag.Diagnostics) {
	const again = "Pull the state again and repeat the edit, or pass --force."
	if rec.StackInstanceID != stands.StackInstanceID {
		wrong = append(wrong, wrongMember("", "stackInstanceId", "the state is that of another instance of the stack", again))
	} else if rec.LastModified != stands.LastModified && len(changedMembers(stands, rec)) > 0 {
		wrong = append(wrong, wrongMember("", "lastModified", "the state has changed since this file was pulled", again))
	}
	unknown := func(id string, members, known map[string]json.RawMessage) {
		for _, name := range slices.Sorted(maps.Keys(members)) {
			if known[name] == nil {
				wrong = append(wrong, wrongMember(id, name, "this field is not known", "Correct its name, or pass --force to keep it."))
			}
		}
	}
	unknown("", rec.Extra, stands.Extra)
	known := map[string]json.RawMessage{}
	for _, r := range stands.Resources {
		maps.Copy(known, r.Extra)
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		unknown(id, rec.Resources[id].Extra, known)
	}
	return wrong
}

// identity tells a resource from all others of its account and region; "" where its physical ID does not: that of a custom resource,
// or of a part that is named within another resource.
func identity(r *state.Resource) string {
	t, known := schema.Lookup(r.ResourceType)
	if !known || provider.IsCustom(r.ResourceType) || !strings.HasPrefix(r.PhysicalID, "arn:") && (len(t.PrimaryIdentifier) != 1 || !t.Provisionable) {
		return ""
	}
	return r.ResourceType + " " + r.PhysicalID
}

// unowned refuses resources that are new to the record and have an owner: here, or in another stack of the account and region.
func unowned(ctx context.Context, s *Session, st *Stack, rec *state.Record) error {
	come := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if r := rec.Resources[id]; identity(r) != "" && !workingstate.SameResource(st.Ledger.Record.Resources[id], r) {
			come[identity(r)] = id
		}
	}
	known := tracked(st.Ledger.Record)
	for _, o := range rec.Orphans {
		if key := identity(o.Resource); key != "" && come[key] == "" && !slices.ContainsFunc(known, func(r *state.Resource) bool { return workingstate.SameResource(r, o.Resource) }) {
			come[key] = o.LogicalID
		}
	}
	if len(come) == 0 {
		return nil
	}
	var wrong diag.Diagnostics
	refuse := func(id, owner string) {
		wrong = append(wrong, wrongMember(id, "physicalId", "the resource belongs to "+owner, "Take it out of one of the two."))
	}
	for _, owner := range slices.Sorted(maps.Keys(rec.Resources)) {
		if id := come[identity(rec.Resources[owner])]; id != "" && id != owner {
			refuse(id, st.Name+"/"+owner)
		}
	}
	_, err := s.Holdings(ctx, st.Account, func(h Holding, r *state.Resource) {
		if id := come[identity(r)]; id != "" && h.Stack != st.Name && h.Region == state.Region(st.Region) {
			refuse(id, h.Stack+"/"+h.Called)
		}
	})
	return cmp.Or(err, wrong.InStack(st.Name).Err())
}

// replaced lists how a record differs from that of a stack. The digests of secrets stay with the resources that do.
func replaced(st *Stack, rec *state.Record) []tasks.Edit {
	l, edits := st.Ledger, []tasks.Edit{}
	if l.Stands == nil {
		edits = append(edits, edited(st, "", nil, tasks.Edit{Action: tasks.Added}))
	} else if members := slices.DeleteFunc(changedMembers(l.Stands, rec), func(name string) bool { return name == "resources" }); len(members) > 0 {
		edits = append(edits, edited(st, "", nil, tasks.Edit{Action: tasks.Changed, Members: members}))
	}
	all := maps.Clone(l.Record.Resources)
	maps.Copy(all, rec.Resources)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		was, now := l.Record.Resources[id], rec.Resources[id]
		e := tasks.Edit{Action: tasks.Changed}
		switch {
		case was == nil:
			e.Action = tasks.Added
		case now == nil:
			e.Action = tasks.Forgotten
		default:
			if e.Members = changedMembers(was, now); len(e.Members) == 0 {
				continue
			}
		}
		if was != nil && !workingstate.SameResource(was, now) {
			l.Mask(id, nil)
		}
		edits = append(edits, edited(st, id, all[id], e))
	}
	return edits
}

// changedMembers names the members in which two records, or those of two resources, differ. When they were written is none.
func changedMembers(was, now json.Marshaler) []string {
	var members [2]map[string]any
	for i, record := range []json.Marshaler{was, now} {
		body, _ := record.MarshalJSON() // it was decoded from JSON
		_ = format.Unmarshal(body, &members[i])
	}
	return slices.DeleteFunc(collections.UnionKeys(members[0], members[1]), func(name string) bool {
		return name == "lastModified" || reflect.DeepEqual(members[0][name], members[1][name])
	})
}
