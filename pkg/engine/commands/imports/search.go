package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// maxTagSearch limits the number of resources of one type that are read for their tags.
const maxTagSearch = 1000

// Search looks for the live resource that corresponds to a resource of the template.
type Search struct {
	physical.Described
	adopter *Adopter
	draft   *draft.Stack
	want    *draft.Resource
	// Route is the kind of provider that a deploy would use.
	Route provider.Route
	// plain has the values of the references to SSM parameters that are not secret. hidden and named have the resource's secrets, in the
	// form that secret.NewRedactor takes.
	plain  []state.Resolved
	hidden []any
	named  map[string]string
	// Denied is true if a read has lacked a permission.
	Denied bool
}

// found is a live resource, with its secrets in plaintext.
type found = provider.Snapshot

func (a *Adopter) Search(ctx context.Context, d *draft.Stack, want *draft.Resource) (*Search, error) {
	q := &Search{adopter: a, draft: d, want: want}
	var err error
	given := append(provider.Given(want.Type, want.Plaintext), schemacache.Unhandled(d.Schemas[want.Type], want.Plaintext)...)
	if _, q.Route, err = a.Session.Planner.Providers.For(want.Type, "", given); err != nil {
		return nil, err
	}
	known := maps.Clone(want.Plaintext)
	where := secret.Where{Account: d.Account, Region: d.Region}
	maps.DeleteFunc(known, func(_ string, v any) bool { return len(intrinsic.HasUnknown(v)) > 0 })
	resolved, err := a.secrets.Resolve(ctx, where, known)
	if errors.Is(err, secret.ErrUnavailable) {
		return nil, err
	}
	if err == nil { // Otherwise the live values in place of the references are masked without a comparison.
		known = resolved.Value.(map[string]any)
		q.named = resolved.Secrets
	}
	q.Described = physical.Described{Type: want.Schema, Account: d.Account, Region: d.Region, Properties: known}
	q.plain = secrets.PlainReferences(ctx, a.secrets, where, want.Record.Properties)
	for _, m := range want.Marks {
		value, _ := jsonvalue.At(want.Plaintext, m.Path)
		q.hidden = append(q.hidden, value)
		for _, name := range m.Secrets {
			q.hidden = append(q.hidden, d.Input.Scope.Parameters[name])
			if id, attribute, _ := strings.Cut(name, "."); d.Wanted[id] != nil {
				q.hidden = append(q.hidden, d.Wanted[id].Hidden[attribute])
			}
		}
	}
	return q, nil
}

func (q *Search) refusal(code, summary, next string) diag.Diagnostics {
	return q.draft.Refusal(code, q.want.LogicalID, secret.NewRedactor(q.hidden, q.named).Text(summary), next)
}

// quotable returns an ID for a message, without the credential that it may end with.
func (q *Search) quotable(id string) string {
	if !resourcetype.Of(q.Type.Name).IDEndsWithSecret {
		return id
	}
	return id[:strings.LastIndexAny(id, "/|")+1] + secret.Mask
}

// Selected finds the resource that an entry of the mapping selects. It returns an error if there is none.
func (q *Search) Selected(ctx context.Context, s tasks.Selector) (f *found, err error) {
	if len(s.Identifier) > 0 {
		key := q.Type.PrimaryIdentifier
		if !slices.Equal(slices.Sorted(maps.Keys(s.Identifier)), slices.Sorted(slices.Values(key))) {
			return nil, q.refusal("invalid_usage", q.Type.Name+" is not identified by "+strings.Join(slices.Sorted(maps.Keys(s.Identifier)), ", "),
				"Give "+strings.Join(key, ", ")+", or the physical ID as a text.")
		}
		for _, part := range key {
			s.Name = strings.TrimPrefix(s.Name+"|"+s.Identifier[part], "|")
		}
	}
	what := "with these tags"
	if len(s.Tags) > 0 {
		f, err = q.tagged(ctx, s.Tags)
	} else {
		what = strconv.Quote(q.quotable(s.Name))
		f, err = q.ByName(ctx, s.Name)
	}
	if err == nil && f == nil {
		next := "Check that it exists, and that what it belongs to is imported too."
		if q.draft.Applied {
			next = "If it was deleted, create it again under that name, or remove it from the app and run `cdk deploy`. Then migrate, and add it again."
		}
		err = q.refusal("resource_not_found", fmt.Sprintf("there is no %s %s in account %s, %s", q.Type.Name, what, q.Account, q.Region), next)
	}
	return f, err
}

// ByName finds a resource by its ID, name or ARN. It returns nil if there is none.
func (q *Search) ByName(ctx context.Context, nameOrID string) (*found, error) {
	switch {
	case nameOrID == "":
		return nil, nil
	case provider.IsCustom(q.Type.Name), q.draft.Applied && resourcetype.IsWaitConditionOrHandle(q.Type.Name):
		return &found{PhysicalID: nameOrID}, nil
	}
	if f, err := q.tryIDs(ctx, nameOrID); f != nil || err != nil {
		return f, err
	}
	listed, err := q.list(ctx)
	// Not every type can be listed. A denial, however, must not look like a missing resource.
	if refused, other := runstore.AsDiagnostics(err); other != nil || slices.ContainsFunc(refused, isDenial) {
		return nil, err
	}
	listed = slices.DeleteFunc(slices.Clone(listed), func(id string) bool { return !q.Means(id, nameOrID) })
	if len(listed) != 1 {
		return nil, q.ambiguous(listed)
	}
	return q.tryIDs(ctx, listed[0])
}

func (q *Search) ambiguous(ids []string) error {
	if len(ids) < 2 {
		return nil
	}
	return q.refusal("ambiguous_resource", fmt.Sprintf("%d resources could be %s, among them %s and %s", len(ids), q.want.LogicalID, ids[0], ids[1]),
		"Say which: --resource "+planner.ResourceAddress(q.draft.Name, q.want.LogicalID)+"=ID.")
}

func isDenial(d diag.Diagnostic) bool { return d.Code == codes.AccessDenied }

// tryIDs reads the resource under each physical ID that it may have. If a service accepts several IDs, it prefers the one that a deploy
// would store.
func (q *Search) tryIDs(ctx context.Context, nameOrID string) (*found, error) {
	for _, id := range q.Guesses(nameOrID, q.Route) {
		f, err := q.Read(ctx, id)
		if err != nil {
			return nil, err
		}
		if f == nil || !physical.Fits(nameOrID, f.Attributes) {
			continue
		}
		if proper := q.CanonicalID(id, f.Attributes); proper != id {
			better, err := q.Read(ctx, proper)
			return cmp.Or(better, f), err
		}
		return f, nil
	}
	return nil, nil
}

func (q *Search) Read(ctx context.Context, id string) (*found, error) {
	p, req, err := q.draft.Call(q.want.LogicalID, &state.Resource{ResourceType: q.Type.Name, PhysicalID: id, ProvisionedBy: string(q.Route), Properties: q.Properties})
	// Providers omit what the request does not have. So the request matches a deploy's read after a create, which always has the name.
	req.Properties = maps.Clone(q.Properties)
	if rule, named := provider.NameRuleOf(q.Type.Name); named {
		req.Properties[rule.Property] = q.Properties[rule.Property]
	}
	var live provider.Snapshot
	req.WantAttributes = q.want.Read
	if err == nil {
		live, err = p.Read(ctx, req)
	}
	switch {
	case err == nil:
		live.PhysicalID = cmp.Or(live.PhysicalID, id)
		return &live, nil
	case provider.IsNotFound(err), provider.KindOf(err) == provider.KindInvalid:
		return nil, nil
	}
	q.Denied = provider.KindOf(err) == provider.KindAccessDenied
	refused := q.refusal("resource_unreadable", q.Type.Name+" "+q.quotable(id)+" can't be read: "+err.Error(), "")
	if provider.IsThrottled(err) || provider.IsUnavailable(err) {
		return nil, errors.New(refused[0].Summary)
	}
	return nil, refused
}

// list returns the identifiers of all resources of the type. It lists each type once, unless that fails.
func (q *Search) list(ctx context.Context) ([]string, error) {
	a := q.adopter
	inventory := a.Session.Planner.Facts.Lookups.Inventory
	if inventory == nil {
		return nil, nil
	}
	a.mu.Lock()
	if a.listed[q.Type.Name] == nil {
		a.listed[q.Type.Name] = lazy.Shared(func() ([]string, error) { return inventory.Identifiers(ctx, q.Account, q.Region, q.Type.Name) })
	}
	list := a.listed[q.Type.Name]
	a.mu.Unlock()
	ids, err := list()
	if err != nil {
		a.mu.Lock()
		delete(a.listed, q.Type.Name)
		a.mu.Unlock()
	}
	return ids, err
}

// tagged finds the only resource of the type that has the given tags and the template's custom name, if there is one.
func (q *Search) tagged(ctx context.Context, tags map[string]string) (*found, error) {
	listed, err := q.list(ctx)
	if err != nil {
		return nil, err
	}
	if len(listed) > maxTagSearch {
		return nil, q.refusal("ambiguous_resource", fmt.Sprintf("there are more than %d of %s to search for tags", maxTagSearch, q.Type.Name),
			"Name it with --resource.")
	}
	var ids []string
	withTags := *q
	withTags.Properties = maps.Clone(q.Properties)
	withTags.Properties[q.Type.TagProperty] = []any{} // This makes the provider read the tags.
	for _, id := range listed {
		key := [2]string{q.Type.Name + string(q.Route), id}
		f, known := q.adopter.seen[key]
		if !known {
			if f, err = withTags.tryIDs(ctx, id); err != nil {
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
	return q.Read(ctx, ids[0])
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

// hasName reports whether a resource has the template's custom name. It is true if either name is missing.
func (q *Search) hasName(f *found) bool {
	rule, _ := provider.NameRuleOf(q.Type.Name)
	wanted := physical.Text(q.Properties[rule.Property])
	is := physical.Text(f.Properties[rule.Property])
	return wanted == "" || is == "" || strings.EqualFold(wanted, is)
}
