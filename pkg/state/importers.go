package state

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Unread is a stack of which it can't be told what it imports.
type Unread struct {
	Stack, Region string
	Err           error
}

// FindImporters lists the stacks whose last deploy has read one of the named exports of a stack; with no names, any of
// its exports, and of those of the stacks nested in it. What is nested in the stack itself does not count. It reads every record, since a producer must not vanish under a consumer because a cache was stale
// (docs/state-format.md#outputs-and-exports). A record that is damaged, or of a newer format, is asked for its imports
// alone; unread are those where these may be more.
func (s *Store) FindImporters(ctx context.Context, stack, region string, exportNames []string) (found []Importer, unread []Unread, err error) {
	return s.FindImportersIn(ctx, Scope{}, stack, region, exportNames)
}

// FindImportersIn is FindImporters among the stacks of a scope.
func (s *Store) FindImportersIn(ctx context.Context, scope Scope, stack, region string, exportNames []string) (found []Importer, unread []Unread, err error) {
	records, err := s.scan(ctx, scope, Ref{stack, Region(region)})
	if err != nil {
		return nil, nil, fmt.Errorf("searching the importers of stack %s: %w", stack, err)
	}
	wanted := map[string]bool{}
	for _, n := range exportNames {
		wanted[n] = true
	}
	for _, r := range records {
		if r.ref.Region == Region(region) && within(r.ref.Stack, stack) {
			continue
		}
		imports, unreadable := s.importsOf(ctx, r)
		imports = slices.DeleteFunc(imports, func(i Import) bool {
			its := i.SourceStack == stack && wanted[i.ExportName] || len(wanted) == 0 && within(i.SourceStack, stack)
			return !its || Region(i.SourceRegion) != Region(region)
		})
		if errors.Is(unreadable, ErrNotFound) || unreadable == nil && len(imports) == 0 {
			continue
		}
		if ok, err := scope.matches(ctx, r.ref); err != nil {
			return nil, nil, fmt.Errorf("searching the importers of stack %s: %w", stack, err)
		} else if !ok {
			continue
		}
		if unreadable != nil {
			unread = append(unread, Unread{Stack: r.ref.Stack, Region: r.ref.Region, Err: unreadable})
		}
		for _, i := range imports {
			found = append(found, Importer{Stack: r.ref.Stack, Region: r.ref.Region, ExportName: i.ExportName})
		}
	}
	return found, unread, nil
}

// importsOf gives the imports of a record as far as they can be read, with an error where that is not all of them.
func (s *Store) importsOf(ctx context.Context, r scanned) ([]Import, error) {
	if r.rec != nil {
		if r.importsUnread {
			return r.rec.Imports, r.err
		}
		return r.rec.Imports, nil
	}
	var version *VersionError
	if !errors.As(r.err, &version) {
		return nil, r.err
	}
	body, _, _, err := s.read(ctx, r.ref.Stack, r.ref.Region)
	if err != nil {
		return nil, err
	}
	var m map[string]any
	if err := unmarshal(body, &m); err != nil {
		return nil, r.err
	}
	d := decoder{severity: diag.Warning}
	return d.imports(m), r.err // a newer format may tell more elsewhere
}

// Importers is FindImporters where every record has to be readable.
func (s *Store) Importers(ctx context.Context, stack, region string, exportNames []string) ([]Importer, error) {
	found, unread, err := s.FindImporters(ctx, stack, region, exportNames)
	if err != nil {
		return nil, err
	}
	if len(unread) > 0 {
		u := unread[0]
		return nil, fmt.Errorf("searching the importers of stack %s: the imports of stack %s in %s cannot be read: %w", stack, u.Stack, u.Region, u.Err)
	}
	return found, nil
}
