package planner

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// concurrentLookups limits how many resources are looked up at once.
const concurrentLookups = 16

// scheduledForDeletion follows the ID of a deleted resource that still has its name.
const scheduledForDeletion = ", which is scheduled for deletion,"

// nameSearch looks up custom names and new types in the background, each only once. It is safe for concurrent use.
type nameSearch struct {
	providers workingstate.Providers
	inventory resolver.Inventory // nil if resources cannot be listed
	turns     chan struct{}
	running   sync.WaitGroup

	mu      sync.Mutex
	lookups map[name]func() (string, error)
	lists   map[kind]func() ([]string, error)
	types   map[kind]func() (bool, error)
}

func (planner Planner) newNameSearch() *nameSearch {
	return &nameSearch{
		providers: planner.Providers, inventory: planner.Facts.Lookups.Inventory, turns: make(chan struct{}, concurrentLookups),
		lookups: map[name]func() (string, error){}, lists: map[kind]func() ([]string, error){}, types: map[kind]func() (bool, error){},
	}
}

// newName is a custom name that a change brings into a stack.
type newName struct {
	name
	change         diff.Change
	property, text string
	// freedBy is the new custom resource that deletes the existing resource with this name first, or "".
	freedBy string
	// lookup waits for the physical ID of the existing resource with this name, which is "" if there is none.
	lookup func() (string, error)
	// inPreview is true if the stack belongs to a preview, into which nothing can be imported.
	inPreview bool
	// otherOwner says why an import would not get the existing resource id from its owner. It returns "" if it knows no such reason.
	otherOwner func(ctx context.Context, id string) string
}

// exists reports whether a resource is in the way of the change.
func (n newName) exists() bool {
	id, err := n.lookup()
	return err == nil && id != "" && n.change.Imported == ""
}

// mayImport reports whether --import-existing-resources applies to the existing resource id, unless it has another owner.
func (n newName) mayImport(id string) bool {
	return n.change.Action == diff.ActionCreate && !n.inPreview && !strings.HasSuffix(id, scheduledForDeletion)
}

// taken returns the error for the existing resource id. notImported is the reason why an import was refused, if one was tried.
func (n newName) taken(id, notImported string) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.NameTaken, LogicalID: n.change.LogicalID, Path: "Properties." + n.property,
		Summary: "the name " + n.text + " is taken", Detail: n.typeName + " " + id + " already exists", Next: "Give it another name.",
	}
	switch {
	case notImported != "":
		d.Detail += ", and can't be imported: " + notImported
	case n.inPreview:
		d.Next = "Leave the name out, or put the preview's name into it. The app gets that as the context value " + stackgroup.ContextKey + "."
	case !n.mayImport(id):
	case diff.Retained(n.change.DeletionPolicy):
		d.Next = "Give it another name, or pass --import-existing-resources to import the existing resource."
	default:
		d.Next = "Give it another name. To import the existing resource, set its removal policy to RETAIN and pass --import-existing-resources."
	}
	return d
}

// leavingByPhysicalID returns the changes that delete or replace a resource, by the physical ID of that resource.
func (p *Stack) leavingByPhysicalID() map[string]diff.Change {
	leaving := map[string]diff.Change{}
	for _, c := range p.View.Changes {
		if c.Action == diff.ActionDelete || c.Action == diff.ActionReplace {
			leaving[p.physicalID(c)] = c
		}
	}
	return leaving
}

// startNameChecks starts the lookups of a stack's new custom names. They run while the deployment's other stacks and checks are planned.
func (c *comparison) startNameChecks(ctx context.Context) {
	if c.checksAccount() {
		c.plan.newNames = c.lookUpNames(ctx, c.names, c.plan.wanted, func(change diff.Change) bool { return adds(change) || change.Imported != "" })
	}
}

// checksAccount reports whether the plan looks up its new names and types. A diff creates nothing, and often runs with few permissions.
func (c *comparison) checksAccount() bool {
	o := c.req.Options
	return (inDeployment | carriedOut).has(c.at) && (!o.DisableValidation || o.Rehearse)
}

// lookUpNames starts the lookups for the chosen changes. It leaves out names that are secret or not known yet.
func (c *comparison) lookUpNames(ctx context.Context, s *nameSearch, wanted map[string]map[string]any, chosen func(diff.Change) bool) []newName {
	var names []newName
	reading := c.req.Options
	reading.CloudFormation = nil // CloudFormation can't look a name up.
	owners := &ownerSearch{comparison: c}
	var freeing []string
	for _, change := range c.result.Changes {
		if change.Action == diff.ActionCreate && resourcetype.Of(change.Type).FreesName {
			freeing = append(freeing, change.LogicalID)
		}
	}
	for _, change := range c.result.Changes {
		t, known := c.facts.Types.Lookup(change.Type)
		if !known || !chosen(change) {
			continue
		}
		properties := wanted[change.LogicalID]
		property, fixed := diff.FixedName(t, properties)
		if fixed == "" || strings.Contains(fixed, secret.Mask) || secret.HasReference(fixed) || !c.req.Options.Rehearse && !isOwnName(t, property) {
			continue
		}
		n := newName{name: name{kindOf(c.plan.View, change.Type), fixed}, change: change, property: property, text: physical.Text(properties[property])}
		if i := slices.IndexFunc(freeing, func(id string) bool { return slices.Contains(c.result.Dependencies[change.LogicalID], id) }); i >= 0 {
			n.freedBy = freeing[i]
		}
		route, err := c.route(reading, c.facts.Types, nil, change.LogicalID, change.Type, properties)
		if err != nil {
			continue // checkRoute reports it
		}
		described := physical.Described{Type: t, Account: c.stack.Account, Region: c.stack.Region, Properties: maps.Clone(properties)}
		maps.DeleteFunc(described.Properties, func(_ string, v any) bool { return intrinsic.HasUnknown(v) != nil })
		n.inPreview = c.req.Options.Group.Preview
		n.otherOwner = func(ctx context.Context, id string) string {
			existing := &state.Resource{ResourceType: change.Type, PhysicalID: id, Properties: described.Properties, ProvisionedBy: string(route)}
			obstacle, _ := owners.obstacle(ctx, existing) // A failed read only costs the advice. An import would read again.
			return obstacle
		}
		view := c.plan.View
		n.lookup = startLookup(s, s.lookups, n.name, func() (string, error) {
			return s.find(ctx, view, described, cmp.Or(described.Name(), n.text), route)
		})
		names = append(names, n)
	}
	return names
}

// isOwnName reports whether a property names the resource itself. Other identifiers name the target of a setting, which a create may
// overwrite, or which can be read even while it is unset. That is not certain enough to refuse a deploy.
func isOwnName(t *schema.Type, property string) bool {
	noun, isName := strings.CutSuffix(property, "Name")
	named := property == resourcetype.Of(t.Name).Name.Property || isName && (noun == "" || strings.HasSuffix(t.Name, "::"+noun))
	return named && len(resourcetype.Of(t.Name).Slots) == 0
}

// startLookup calls find as soon as the search has a free turn, unless started already has a lookup for the key. It returns the function
// that waits for the result. started is one of the search's maps.
func startLookup[K comparable, T any](s *nameSearch, started map[K]func() (T, error), key K, find func() (T, error)) func() (T, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if started[key] != nil {
		return started[key]
	}

	var found T
	var err error
	done := make(chan struct{})
	s.running.Go(func() {
		defer close(done)
		s.turns <- struct{}{}
		defer func() { <-s.turns }()
		found, err = find()
	})

	started[key] = func() (T, error) {
		<-done
		return found, err
	}
	return started[key]
}

// find returns the ID of the existing resource with a name, or "".
func (s *nameSearch) find(ctx context.Context, v plan.StackView, r physical.Described, called string, route provider.Route) (string, error) {
	ids := r.Guesses(called, route)
	if resourcetype.FoundByListing(r.Type.Name) && s.inventory != nil {
		listed, err := s.list(ctx, v, r.Type.Name)
		if err != nil {
			return "", err
		}
		// A list can still have a deleted resource, so the read follows.
		ids = slices.DeleteFunc(slices.Clone(listed), func(id string) bool { return !r.Means(id, called) })
	}
	if len(ids) == 0 || route == provider.RouteCloudFormation {
		return "", nil
	}
	p, _, err := s.providers.For(r.Type.Name, route, nil)
	if err != nil {
		return "", err
	}
	live, err := p.Read(ctx, provider.Request{Stack: v.Stack, Account: v.Account, Region: v.Region, Type: r.Type.Name, PhysicalID: ids[0], Previous: r.Properties})
	if perr, ok := errors.AsType[*provider.Error](err); ok && perr.Code == resourcetype.CodeNameReserved {
		return ids[0] + scheduledForDeletion, nil
	}
	if provider.IsNotFound(err) || provider.IsUnsupported(err) || provider.KindOf(err) == provider.KindInvalid {
		return "", nil // The last two mean that this type can't be found by its name.
	}
	return cmp.Or(live.PhysicalID, ids[0]), err
}

// list returns the identifiers of all resources of a kind. It lists each kind only once.
func (s *nameSearch) list(ctx context.Context, v plan.StackView, typeName string) ([]string, error) {
	if s.inventory == nil {
		return nil, errors.New("resources can't be listed here")
	}
	k := kindOf(v, typeName)
	s.mu.Lock()
	if s.lists[k] == nil {
		s.lists[k] = lazy.Shared(func() ([]string, error) { return s.inventory.Identifiers(ctx, v.Account, v.Region, typeName) })
	}
	list := s.lists[k]
	s.mu.Unlock()
	return list()
}
