package planner

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// concurrentLookups limits how many resources are looked up at once.
const concurrentLookups = 8

// preflight checks an account for problems that would make a planned deploy fail: names that are taken and quotas that would be exceeded.
// It only reads from AWS, and only rehearsals use it. Call check for each stack of one deployment, in order and not concurrently.
type preflight struct {
	Providers workingstate.Providers
	Inventory resolver.Inventory // nil if resources cannot be listed

	// named maps each custom name to the resource that gets it. grown is the net number of resources that earlier stacks add, by kind.
	named map[name]string
	grown map[kind]int
	mu    sync.Mutex
	lists map[kind]func() ([]string, error)
}

// kind is a resource type in the scope in which AWS counts its resources and requires unique names.
type kind struct{ account, region, typeName string }

type name struct {
	kind
	fixed string
}

func kindOf(v plan.StackView, typeName string) kind {
	if resourcetype.SpansRegions(typeName) {
		return kind{v.Account, "", typeName}
	}
	return kind{v.Account, v.Region, typeName}
}

// check returns errors for the changes of a plan that will fail, and warnings for those that may fail or could not be checked.
func (s *preflight) check(ctx context.Context, v plan.StackView, wanted map[string]map[string]any, types schema.Registered) diag.Diagnostics {
	if s.named == nil {
		s.named, s.grown, s.lists = map[name]string{}, map[kind]int{}, map[kind]func() ([]string, error){}
	}
	found := make([]diag.Diagnostics, len(v.Changes))
	var group errgroup.Group
	group.SetLimit(concurrentLookups)
	for i, c := range v.Changes {
		t, known := types.Lookup(c.Type)
		if !known || !adds(c) {
			continue
		}
		property, fixed := diff.FixedName(t, wanted[c.LogicalID])
		if fixed == "" || strings.Contains(fixed, secret.Mask) || secret.HasReference(fixed) {
			continue
		}
		d := diag.Diagnostic{
			Severity: diag.Error, LogicalID: c.LogicalID, Path: "Properties." + property,
			Summary: "the name " + physical.Text(wanted[c.LogicalID][property]) + " is taken", Next: "Give it another name.",
		}
		key := name{kindOf(v, c.Type), fixed}
		if other, twice := s.named[key]; twice {
			d.Detail = other + " gets it, too"
			found[i] = diag.Diagnostics{d}
			continue
		}
		s.named[key] = c.LogicalID + " of stack " + v.Stack
		group.Go(func() error {
			found[i] = s.checkNameTaken(ctx, v, physical.Described{Type: t, Account: v.Account, Region: v.Region, Properties: wanted[c.LogicalID]}, d)
			return nil
		})
	}
	_ = group.Wait() // the goroutines return no errors
	return append(slices.Concat(found...), s.checkQuotas(ctx, v)...).InStack(v.Stack)
}

// adds reports whether a change creates a resource while all existing ones are still there.
func adds(c diff.Change) bool {
	return c.Action == diff.ActionCreate && !c.Adopted || c.Action == diff.ActionReplace && !c.DeleteFirst && !c.Speculative
}

// checkNameTaken completes and returns d if AWS already has a resource with the name. If the lookup fails, it returns a warning.
func (s *preflight) checkNameTaken(ctx context.Context, v plan.StackView, r physical.Described, d diag.Diagnostic) diag.Diagnostics {
	switch id, err := s.find(ctx, v, r); {
	case err != nil:
		d.Severity, d.Summary, d.Detail, d.Next = diag.Warning, "it is not known whether "+d.Summary, err.Error(), ""
	case id == "":
		return nil
	default:
		d.Detail, d.Next = fmt.Sprintf("%s %s is there", r.Type.Name, id), "Give it another name, or take that one over with `slipway import`."
	}
	return diag.Diagnostics{d}
}

// find returns the ID of the existing resource that has the same name as r, or "".
func (s *preflight) find(ctx context.Context, v plan.StackView, r physical.Described) (string, error) {
	called := r.Name()
	if resourcetype.FoundByListing(r.Type.Name) {
		ids, err := s.list(ctx, v, r.Type.Name)
		if i := slices.IndexFunc(ids, func(id string) bool { return r.Means(id, called) }); i >= 0 {
			return ids[i], nil
		}
		return "", err
	}
	p, route, err := s.Providers.For(r.Type.Name, "", provider.Given(r.Type.Name, r.Properties))
	guesses := r.Guesses(called, route)
	if err != nil || called == "" || len(guesses) == 0 {
		return "", err
	}
	known := maps.Clone(r.Properties)
	maps.DeleteFunc(known, func(_ string, v any) bool { return intrinsic.HasUnknown(v) != nil })
	_, err = p.Read(ctx, provider.Request{Stack: v.Stack, Account: v.Account, Region: v.Region, Type: r.Type.Name, PhysicalID: guesses[0], Previous: known})
	if provider.IsNotFound(err) {
		return "", nil
	}
	return guesses[0], err
}

// list returns the identifiers of all resources of a kind. It lists each kind only once, and is safe for concurrent use.
func (s *preflight) list(ctx context.Context, v plan.StackView, typeName string) ([]string, error) {
	if s.Inventory == nil {
		return nil, errors.New("resources can't be listed here")
	}
	k := kindOf(v, typeName)
	s.mu.Lock()
	if s.lists[k] == nil {
		s.lists[k] = sync.OnceValues(func() ([]string, error) { return s.Inventory.Identifiers(ctx, v.Account, v.Region, typeName) })
	}
	list := s.lists[k]
	s.mu.Unlock()
	return list()
}
