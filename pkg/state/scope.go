package state

import "context"

// Scope limits a search to some of a store's stacks. The zero Scope includes all. Its functions may be called concurrently.
type Scope struct {
	// Read is called before a stack's state is read. If it returns false, the stack is skipped.
	Read func(context.Context, Ref) (bool, error)
	// Match is a filter that is called just before a stack is added to the result of a search, after the Read filter has accepted the
	// stack. Use it for a check that is expensive and rarely excludes a stack.
	Match func(context.Context, Ref) (bool, error)
}

func (s Scope) reads(ctx context.Context, ref Ref) (bool, error) {
	if s.Read == nil {
		return true, nil
	}
	return s.Read(ctx, ref)
}

func (s Scope) matches(ctx context.Context, ref Ref) (bool, error) {
	if s.Match == nil {
		return true, nil
	}
	return s.Match(ctx, ref)
}

func (s Scope) includes(ctx context.Context, ref Ref) (bool, error) {
	if ok, err := s.reads(ctx, ref); !ok || err != nil {
		return false, err
	}
	return s.matches(ctx, ref)
}
