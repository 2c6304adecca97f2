package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Scrub replaces the secrets that older tools have stored in plaintext with their placeholders: a dynamic reference or the mask. It uses
// the templates to find the secrets.
func Scrub(ctx context.Context, s *task.Session) error {
	stacks, err := s.Families(ctx, true)
	if err != nil {
		return err
	}
	req := s.Request
	req.Command = runlog.CommandPlan
	req.Of = runlog.CommandDeploy
	req.Options.Lenient = true
	plans, diags, err := s.Planner.All(ctx, req)
	if running := resolver.MacroStillRunning(err); running != nil {
		s.Again(running.Wait)
		return nil
	}
	if err := cmp.Or(err, diags.Err()); err != nil {
		return err
	}
	for _, p := range plans {
		plans = append(plans, p.Children...)
	}
	var all []*scrubbing
	known := map[string]string{}
	for _, st := range stacks {
		c := &scrubbing{Session: s, stack: st, known: known}
		same := func(p *planner.Stack) bool {
			return p.View.Stack == st.Name && p.View.Account == st.Account && p.View.Region == st.Region
		}
		if at := slices.IndexFunc(plans, same); at >= 0 {
			c.wanted = plans[at].Wanted()
			c.outputs = plans[at].Outputs.Values
		}
		if err := c.collectSecrets(ctx); err != nil {
			return err
		}
		all = append(all, c)
	}
	report := tasks.EditReport{Edits: []tasks.Edit{}}
	redactor := secret.NewRedactor(nil, known)
	for _, c := range all {
		c.redactor = redactor
		edits, err := c.scrub(ctx)
		if err != nil {
			return err
		}
		report.Edits = append(report.Edits, edits...)
	}
	if len(report.Edits) > 0 {
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "secret_not_erased",
			Summary: "earlier versions of the state in the bucket, and old runs, still contain these secrets",
		}.WithNext("Change the secrets. ", diag.Slipway("gc").Flags("--runs"), " deletes old runs."))
	}
	late, err := scrubLateResponses(ctx, s)
	if err != nil {
		return err
	}
	erased, err := scrubVersions(ctx, s)
	if err != nil {
		return err
	}
	report.Edits = append(report.Edits, slices.Concat(late, erased)...)
	s.Report = report
	return nil
}

// scrubbing is the scrub of one stack.
type scrubbing struct {
	*task.Session
	stack   *task.Stack
	wanted  planner.Wanted
	outputs map[string]any
	// known maps the secrets of all stacks that have secrets.MinSearchedLength to their placeholders. redactor replaces those secrets.
	known    map[string]string
	redactor *secret.Redactor
}

// guide returns the properties of a resource as a deploy would store them, with placeholders for secrets.
func (c *scrubbing) guide(id string) map[string]any {
	guide := c.wanted.Properties[id]
	for _, m := range c.wanted.Marks[id] {
		guide = jsonvalue.ReplaceIn(guide, m.Path, secret.Mask)
	}
	return guide
}

// collectSecrets adds the stack's secrets to known: the current values of its dynamic references, and the values that the state has in
// place of them.
func (c *scrubbing) collectSecrets(ctx context.Context) error {
	st := c.stack
	rec := c.stack.Working.Record
	if c.wanted.Places == nil {
		c.Partial(st.Refusal("secret_not_erased", "", "the app does not show where this stack has secrets",
			"Scrub it with the app that it was deployed from.")[0])
	}
	note := func(value, placeholder string) {
		if len(value) >= secrets.MinSearchedLength && c.known[value] == "" {
			c.known[value] = placeholder
		}
	}
	if found := c.wanted.Concealment; found != nil {
		found.Apply(st.Working)
		for _, value := range found.Values() {
			note(value, secret.Mask)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		recorded := rec.Resources[id].Properties
		if err := c.digest(ctx, id, recorded); err != nil {
			return err
		}
		// The state may have the secrets in other places than the template does.
		current, _ := c.Planner.Sealing.Resolve(st.Context(ctx), c.guide(id))
		for value, reference := range current.Secrets {
			note(value, reference)
		}
		c.replace(ctx, c.guide(id), recorded, func(plaintext any, placeholder string) {
			now, err := c.Planner.Sealing.Resolve(st.Context(ctx), placeholder)
			note(fmt.Sprint(plaintext), placeholder)
			if placeholder != secret.Mask && (err != nil || now.Value != plaintext) {
				c.Note(diag.Diagnostic{
					Severity: diag.Warning, Code: "secret_changed", Stack: st.Name, LogicalID: id,
					Summary: "what was deployed is not what " + placeholder + " comes to now",
					Next:    "If the reference is new in the app, deploy instead. After a scrub, a deploy sees no change.",
				})
			}
		})
	}
	c.replace(ctx, c.outputs, rec.Outputs, func(plaintext any, placeholder string) { note(fmt.Sprint(plaintext), placeholder) })
	return nil
}

// digest adds to the sidecar the digests of the NoEcho values that the state has in plaintext and that match the given parameters, so that
// the next deploy sees no change.
func (c *scrubbing) digest(ctx context.Context, id string, recorded map[string]any) error {
	for _, m := range c.wanted.Marks[id] {
		was, _ := jsonvalue.At(recorded, m.Path)
		given, _ := jsonvalue.At(c.wanted.Properties[id], m.Path)
		if reflect.DeepEqual(was, secret.Masked(was)) || fmt.Sprint(was) != fmt.Sprint(given) {
			continue
		}
		digest, err := c.wanted.Places.Digest(ctx, id, m)
		if err != nil {
			return err
		}
		c.stack.Working.Masked[secrets.PlaceKey(id, m.Path)] = digest
		if c.stack.Generation.NoEcho == nil {
			c.stack.Generation.NoEcho = c.wanted.Places.NoEcho.Recorded
		}
	}
	return nil
}

// replace returns a scrubbed copy of a stored value. Where the guide has the placeholder of a secret, the placeholder replaces the stored
// value and found is called. A value that equals the guide's is kept. All other values are searched for known secrets.
func (c *scrubbing) replace(ctx context.Context, guide any, recorded map[string]any, found func(plaintext any, placeholder string)) map[string]any {
	if recorded == nil {
		return nil
	}
	return mapLeaves(guide, recorded, func(guide, leaf any) any {
		wanted, _ := guide.(string)
		if text, _ := leaf.(string); leaf == nil || guide == leaf || strings.Contains(text, secret.Mask) || secret.HasReference(text) {
			return leaf
		}
		if wanted == secret.Mask || c.refersToSecret(ctx, wanted) {
			found(leaf, wanted)
			return wanted
		}
		return c.redactor.Value(leaf)
	}).(map[string]any)
}

func (c *scrubbing) refersToSecret(ctx context.Context, text string) bool {
	if !secret.HasReference(text) {
		return false
	}
	resolved, err := c.Planner.Sealing.Resolve(c.stack.Context(ctx), text)
	return err != nil || len(resolved.Secrets) > 0
}

// mapLeaves replaces each leaf of v with the result of replace, which also receives the guide's value at the same path. The items of two
// lists correspond only if the lists have the same length.
func mapLeaves(guide, v any, replace func(guide, leaf any) any) any {
	inner := func(name string) any {
		if guide == secret.Mask {
			return guide
		}
		field, _ := jsonvalue.At(guide, jsonvalue.Path{name})
		return field
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, name := range slices.Sorted(maps.Keys(v)) {
			out[name] = mapLeaves(inner(name), v[name], replace)
		}
		return out
	case []any:
		if items, ok := guide.([]any); ok && len(items) != len(v) {
			guide = nil
		}
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = mapLeaves(inner(strconv.Itoa(i)), item, replace)
		}
		return out
	}
	return replace(guide, v)
}

func ignoreFound(any, string) {}

// resource scrubs the entry of a resource, and returns the names of the fields that changed.
func (c *scrubbing) resource(ctx context.Context, id string, r *state.Resource) []string {
	if r == nil {
		return nil
	}
	was := *r
	noEcho := false
	r.Properties = c.replace(ctx, c.guide(id), r.Properties, func(_ any, placeholder string) { noEcho = noEcho || placeholder == secret.Mask })
	resourceRedactor := c.stack.Redactor(ctx, r)
	r.ObservedProperties = c.replace(ctx, r.Properties, resourceRedactor.Properties(r.ObservedProperties), ignoreFound)
	r.Attributes = c.replace(ctx, r.Properties, resourceRedactor.Attributes(r.Attributes), ignoreFound)
	if noEcho && state.MarksNoEcho(c.stack.Working.Record.Version) {
		r.MarkNoEcho(true, len(r.NoEchoAttributeNames) > 0)
	}
	if c.redactor.Text(r.PhysicalID) != r.PhysicalID {
		c.Partial(c.stack.Refusal("secret_not_erased", id, "its physical ID holds a secret, and has to stay",
			"Give the resource a name that is not secret.")[0])
	}
	return changedFields(&was, r)
}

func (c *scrubbing) scrub(ctx context.Context) (edits []tasks.Edit, err error) {
	l := c.stack.Working
	stored := cmp.Or(l.Persisted, l.Record) // The plan may have concealed secrets in l.Record already.
	note := func(id string, r *state.Resource, fields []string) {
		if len(fields) == 0 {
			return
		}
		if r != nil {
			r = &state.Resource{ResourceType: r.ResourceType} // Its physical ID may contain the secret.
		}
		edits = append(edits, recordEdit(c.stack, id, r, tasks.Edit{Action: tasks.Scrubbed, Fields: fields}))
		l.Changed = true
	}
	one := func(id string, r *state.Resource) { note(id, r, c.resource(ctx, id, r)) }
	for _, id := range slices.Sorted(maps.Keys(l.Record.Resources)) {
		r := l.Record.Resources[id]
		note(id, r, collections.SortUnique(append(c.resource(ctx, id, r), changedFields(stored.Resources[id], r)...)))
	}
	for _, o := range l.Record.Orphans {
		one(o.LogicalID, o.Resource)
	}
	for _, old := range l.Record.Superseded {
		one(old.LogicalID, old.Resource)
	}
	for _, old := range l.Cleanup {
		one(old.LogicalID, old.Resource)
	}
	if outputs := c.replace(ctx, c.outputs, l.Record.Outputs, ignoreFound); !reflect.DeepEqual(outputs, stored.Outputs) {
		l.Record.Outputs = outputs
		l.Record.DropOutputDetails()
		note("", nil, []string{"outputs"})
	}
	changed, err := c.journal(ctx)
	if changed {
		note("", nil, []string{"rollback journal"})
	}
	return edits, err
}

// journal scrubs the rollback journal. That happens before the state is saved, because a repeated turn needs the unscrubbed state to find
// the secrets.
func (c *scrubbing) journal(ctx context.Context) (changed bool, err error) {
	j, etag, err := c.stack.Files().LoadJournal(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	scrub := func(id string, before *state.Resource, guide any, values *map[string]any) {
		clean := c.replace(ctx, guide, *values, ignoreFound)
		changed = len(c.resource(ctx, id, before)) > 0 || !reflect.DeepEqual(clean, *values) || changed
		*values = clean
	}
	for _, seg := range j.Segments {
		for i, op := range seg.Operations {
			scrub(op.LogicalID, op.PreviousState, c.guide(op.LogicalID), &seg.Operations[i].Properties)
		}
		for i, op := range seg.FailedOperations {
			scrub(op.LogicalID, op.PreviousState, c.guide(op.LogicalID), &seg.FailedOperations[i].AttemptedProperties)
		}
		if seg.PreviousOutputs != nil {
			scrub("", nil, c.outputs, &seg.PreviousOutputs.Outputs)
		}
	}
	if !changed || c.DryRun {
		return changed, nil
	}
	files, err := c.stack.Writer(ctx)
	if err != nil {
		return false, err
	}
	_, err = files.ReplaceJournal(ctx, j, etag)
	return changed, err
}
