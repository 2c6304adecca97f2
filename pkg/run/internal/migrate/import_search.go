package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// mostRead is how many resources of one type are read for their tags.
const mostRead = 1000

// search looks for the live resource that a wanted one is.
type search struct {
	physical.Described
	adopter *Adopter
	draft   *Draft
	want    *Wanted
	// route is the one that a deploy would take.
	route provider.Route
	// plain is what its references to plain SSM parameters come to; hidden and named are its secrets, as a redactor takes them.
	plain  []state.Resolved
	hidden []any
	named  map[string]string
}

// found is a live resource, in clear.
type found = provider.Snapshot

func (a *Adopter) search(ctx context.Context, d *Draft, want *Wanted) (*search, error) {
	q := &search{adopter: a, draft: d, want: want}
	var err error
	if _, q.route, err = a.session.Planner.Providers.For(want.Type, "", provider.Given(want.Type, want.Clear)); err != nil {
		return nil, err
	}
	known, where := maps.Clone(want.Clear), secret.Where{Account: d.Account, Region: d.Region}
	maps.DeleteFunc(known, func(_ string, v any) bool { return len(intrinsic.HasUnknown(v)) > 0 })
	resolved, err := a.secrets.Resolve(ctx, where, known)
	if errors.Is(err, secret.ErrUnavailable) {
		return nil, err
	}
	if err == nil { // else what stands at the place of a reference is masked unseen
		known, q.named = resolved.Value.(map[string]any), resolved.Secrets
	}
	q.Described = physical.Described{Type: want.Schema, Account: d.Account, Region: d.Region, Properties: known}
	q.plain = secrets.PlainReferences(ctx, a.secrets, where, want.Record.Properties)
	for _, m := range want.Marks {
		value, _ := secret.At(want.Clear, m.Path)
		q.hidden = append(q.hidden, value)
		for _, name := range m.Secrets {
			q.hidden = append(q.hidden, d.Input.Scope.Parameters[name])
		}
	}
	return q, nil
}

func (q *search) refusal(summary, next string) diag.Diagnostics {
	return q.draft.Refusal(q.want.LogicalID, secret.NewRedactor(q.hidden, q.named).Text(summary), next)
}

// selected finds what a mapping names, or refuses.
func (q *search) selected(ctx context.Context, s tasks.Selector) (f *found, err error) {
	if len(s.Identifier) > 0 {
		key := q.Type.PrimaryIdentifier
		if !slices.Equal(slices.Sorted(maps.Keys(s.Identifier)), slices.Sorted(slices.Values(key))) {
			return nil, q.refusal(q.Type.Name+" is not identified by "+strings.Join(slices.Sorted(maps.Keys(s.Identifier)), ", "), "Give "+strings.Join(key, ", ")+", or the physical ID as a text.")
		}
		for _, part := range key {
			s.Called = strings.TrimPrefix(s.Called+"|"+s.Identifier[part], "|")
		}
	}
	what := "with these tags"
	if len(s.Tags) > 0 {
		f, err = q.tagged(ctx, s.Tags)
	} else {
		what = strconv.Quote(s.Called)
		f, err = q.called(ctx, s.Called)
	}
	if err == nil && f == nil {
		err = q.refusal(fmt.Sprintf("there is no %s %s in account %s, %s", q.Type.Name, what, q.Account, q.Region),
			"Check that it exists, and that what it belongs to is imported too.")
	}
	return f, err
}

// called finds a resource by its ID, its name or its ARN; nil when there is none.
func (q *search) called(ctx context.Context, called string) (*found, error) {
	switch {
	case called == "":
		return nil, nil
	case provider.IsCustom(q.Type.Name):
		return &found{PhysicalID: called}, nil
	}
	if f, err := q.guessed(ctx, called); f != nil || err != nil {
		return f, err
	}
	listed, err := q.list(ctx)
	if _, err := runstore.AsDiagnostics(err); err != nil {
		return nil, err
	}
	listed = slices.DeleteFunc(slices.Clone(listed), func(id string) bool { return !q.Means(id, called) })
	if len(listed) != 1 {
		return nil, q.ambiguous(listed)
	}
	return q.guessed(ctx, listed[0])
}

func (q *search) ambiguous(ids []string) error {
	if len(ids) < 2 {
		return nil
	}
	return q.refusal(fmt.Sprintf("%d resources could be %s, among them %s and %s", len(ids), q.want.LogicalID, ids[0], ids[1]),
		"Say which: --resource "+Address(q.draft.Name, q.want.LogicalID)+"=ID.")
}

// guessed reads under the IDs that a resource may have. Where a service takes several, the one counts that a deploy would record.
func (q *search) guessed(ctx context.Context, called string) (*found, error) {
	for _, id := range q.Guesses(called, q.route) {
		f, err := q.read(ctx, id)
		if err != nil {
			return nil, err
		}
		if f == nil || !physical.Fits(called, f.Attributes) {
			continue
		}
		if proper := q.Proper(id, f.Attributes); proper != id {
			better, err := q.read(ctx, proper)
			return cmp.Or(better, f), err
		}
		return f, nil
	}
	return nil, nil
}

func (q *search) read(ctx context.Context, id string) (*found, error) {
	p, req, err := q.draft.Call(q.want.LogicalID, &state.Resource{ResourceType: q.Type.Name, PhysicalID: id, ProvisionedBy: string(q.route), Properties: q.Properties})
	// It is read as a deploy reads what it has made, which always has a name: providers leave out the parts that the template has not.
	req.Properties = maps.Clone(q.Properties)
	if rule, named := provider.NameRuleOf(q.Type.Name); named {
		req.Properties[rule.Property] = q.Properties[rule.Property]
	}
	var live provider.Snapshot
	if req.Registered, req.WantAttributes = q.draft.Facts.Types[q.Type.Name], q.want.Read; err == nil {
		live, err = p.Read(ctx, req)
	}
	switch {
	case err == nil:
		live.PhysicalID = cmp.Or(live.PhysicalID, id)
		return &live, nil
	case provider.IsNotFound(err), provider.KindOf(err) == provider.KindInvalid:
		return nil, nil
	}
	refused := q.refusal(q.Type.Name+" "+id+" can't be read: "+err.Error(), "")
	if provider.IsThrottled(err) || provider.IsUnavailable(err) {
		return nil, errors.New(refused[0].Summary)
	}
	return nil, refused
}

func (q *search) list(ctx context.Context) (ids []string, err error) {
	a := q.adopter
	ids, known := a.listed[q.Type.Name]
	if inventory := a.session.Planner.Facts.Lookups.Inventory; inventory != nil && !known {
		if ids, err = inventory.Identifiers(ctx, q.Account, q.Region, q.Type.Name); err == nil {
			a.listed[q.Type.Name] = ids
		}
	}
	return ids, err
}

// tagged finds the one resource of the type that has some tags, and the name that the template gives it.
func (q *search) tagged(ctx context.Context, tags map[string]string) (*found, error) {
	listed, err := q.list(ctx)
	if err != nil {
		return nil, err
	}
	if len(listed) > mostRead {
		return nil, q.refusal(fmt.Sprintf("there are more than %d of %s to search for tags", mostRead, q.Type.Name), "Name it with --resource.")
	}
	var ids []string
	glance := *q
	glance.Properties = maps.Clone(q.Properties)
	glance.Properties[q.Type.TagProperty] = []any{} // so that they are read
	for _, id := range listed {
		key := [2]string{q.Type.Name + string(q.route), id}
		f, known := q.adopter.seen[key]
		if !known {
			if f, err = glance.guessed(ctx, id); err != nil {
				return nil, err
			}
			q.adopter.seen[key] = f
		}
		if f != nil && hasTags(f.Properties[q.Type.TagProperty], tags) && q.hasName(f) {
			ids = append(ids, f.PhysicalID)
		}
	}
	if len(ids) != 1 {
		return nil, q.ambiguous(ids)
	}
	return q.read(ctx, ids[0])
}

func hasTags(property any, wanted map[string]string) bool {
	tags := nested.Tags(property)
	byKey, _ := property.(map[string]any)
	for key, value := range wanted {
		if have, there := tags[key]; (!there || have != value) && byKey[key] != value {
			return false
		}
	}
	return true
}

// hasName reports whether a resource has the name that the template gives it, if any.
func (q *search) hasName(f *found) bool {
	rule, _ := provider.NameRuleOf(q.Type.Name)
	wanted, is := physical.Text(q.Properties[rule.Property]), physical.Text(f.Properties[rule.Property])
	return wanted == "" || is == "" || strings.EqualFold(wanted, is)
}
