package state

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Unread is a stack whose imports could not be read completely.
type Unread struct {
	Stack, Region string
	Err           error
}

// FindImporters lists the stacks whose last deploy read one of the named exports of a stack. With no names, it considers every export of
// the stack and of its nested stacks. The stack's own nested stacks don't count as importers.
//
// It reads every state file instead of the index, because a stale index could allow a stack to be deleted while another stack imports from
// it (docs/maintainers/state-format.md#outputs-and-exports). If a state file is damaged or has a newer format, only its imports are read. The second
// result lists the stacks whose imports may not have been read completely.
func (s *Store) FindImporters(ctx context.Context, stack, region string, exportNames []string) (found []Importer, unread []Unread, err error) {
	return s.FindImportersIn(ctx, Scope{}, stack, region, exportNames)
}

// FindImportersIn is like FindImporters, but searches only the stacks in the scope.
func (s *Store) FindImportersIn(ctx context.Context, scope Scope, stack, region string, exportNames []string) (found []Importer, unread []Unread, err error) {
	records, err := s.scan(ctx, scope, Ref{stack, Region(region)})
	if err != nil {
		return nil, nil, fmt.Errorf("searching the importers of stack %s: %w", stack, err)
	}
	wanted := collections.Set(exportNames)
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

// importsOf returns the imports of a stack that can be read. It also returns an error if the list may be incomplete.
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
	// Return the error along with the imports. The file may have a newer format, which could list more imports in another field.
	return d.imports(m), r.err
}

// Importers is like FindImporters, but fails if the imports of any stack can't be read.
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
