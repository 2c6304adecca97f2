package state

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Unread is a stack whose imports could not be read completely.
type Unread struct {
	Stack, Region string
	Err           error
}

// FindImportersIn lists the stacks in the scope whose last deploy read one of the named exports of a stack. With no names, it considers
// every export of the stack and of its nested stacks. The stack's own nested stacks don't count as importers.
//
// It reads every state file instead of the index, because a stale index could allow a stack to be deleted while another stack imports from
// it (docs/maintainers/state-format.md#outputs-and-exports). If a state file is damaged or has a newer format, only its imports are read. The second
// result lists the stacks whose imports may not have been read completely.
func (s *Store) FindImportersIn(ctx context.Context, scope Scope, stack, region string, exportNames []string) (found []Importer, unread []Unread, err error) {
	wanted := collections.Set(exportNames)
	readers, unread, err := s.findReaders(ctx, scope, stack, region, func(r Reader) bool {
		return !r.Weak && (len(wanted) == 0 || (r.SourceStack == stack && wanted[r.Name]))
	})
	for _, r := range readers {
		found = append(found, Importer{Stack: r.Stack, Region: r.Region, ExportName: r.Name})
	}
	return found, unread, err
}

// Reader is a stack that may use a value of another stack.
type Reader struct {
	Stack, Region string
	// SourceStack is the stack that publishes the value. Name is the name of the export, or that of the output if Weak is true.
	SourceStack, Name string
	// Weak is true for Fn::GetStackOutput, and false for Fn::ImportValue.
	Weak bool
}

// FindReadersIn is like FindImportersIn for all exports, and also lists the stacks that read an output with Fn::GetStackOutput.
func (s *Store) FindReadersIn(ctx context.Context, scope Scope, stack, region string) (found []Reader, unread []Unread, err error) {
	return s.findReaders(ctx, scope, stack, region, func(Reader) bool { return true })
}

func (s *Store) findReaders(ctx context.Context, scope Scope, stack, region string, wanted func(Reader) bool) (found []Reader, unread []Unread, err error) {
	records, err := s.scan(ctx, scope, Ref{stack, partition.Region(region)})
	if err != nil {
		return nil, nil, fmt.Errorf("searching the importers of stack %s: %w", stack, err)
	}

	type candidate struct {
		ref        Ref
		readers    []Reader
		unreadable error
	}
	var candidates []candidate
	for _, r := range records {
		if r.ref.Region == partition.Region(region) && within(r.ref.Stack, stack) {
			continue
		}
		var readers []Reader
		add := func(source, sourceRegion, name string, weak bool) {
			reader := Reader{Stack: r.ref.Stack, Region: r.ref.Region, SourceStack: source, Name: name, Weak: weak}
			if within(source, stack) && partition.Region(sourceRegion) == partition.Region(region) && wanted(reader) {
				readers = append(readers, reader)
			}
		}
		reads, unreadable := s.readsOf(ctx, r)
		for _, i := range reads.Imports {
			add(i.SourceStack, i.SourceRegion, i.ExportName, false)
		}
		for _, o := range reads.OutputReads {
			add(o.SourceStack, o.SourceRegion, o.OutputName, true)
		}
		if errors.Is(unreadable, ErrNotFound) || unreadable == nil && len(readers) == 0 {
			continue
		}
		candidates = append(candidates, candidate{r.ref, readers, unreadable})
	}

	matches, err := parallel.Map(candidates, func(c candidate) (bool, error) { return scope.matches(ctx, c.ref) })
	if err != nil {
		return nil, nil, fmt.Errorf("searching the importers of stack %s: %w", stack, err)
	}
	for i, c := range candidates {
		if !matches[i] {
			continue
		}
		if c.unreadable != nil {
			unread = append(unread, Unread{Stack: c.ref.Stack, Region: c.ref.Region, Err: c.unreadable})
		}
		found = append(found, c.readers...)
	}
	return found, unread, nil
}

// readsOf returns the values that a stack reads, as far as its state can be read. It also returns an error if its imports may be incomplete.
func (s *Store) readsOf(ctx context.Context, r scanned) (PreviousReads, error) {
	if r.rec != nil {
		reads := PreviousReads{Imports: r.rec.Imports, OutputReads: r.rec.OutputReads}
		if r.importsUnread {
			return reads, r.err
		}
		return reads, nil
	}
	var version *VersionError
	if !errors.As(r.err, &version) {
		return PreviousReads{}, r.err
	}
	body, _, _, err := s.read(ctx, r.ref.Stack, r.ref.Region)
	if err != nil {
		return PreviousReads{}, err
	}
	var m map[string]any
	if err := unmarshal(body, &m); err != nil {
		return PreviousReads{}, r.err
	}
	d := decoder{severity: diag.Warning}
	// Return the error along with the imports. The file may have a newer format, which could list more imports in another field.
	return PreviousReads{Imports: d.imports(m), OutputReads: d.outputReads(m)}, r.err
}
