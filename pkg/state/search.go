package state

import (
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// SearchCache remembers what the searches for exports and their readers have found in each state file. Every search still lists the
// bucket, and reads each file whose ETag is not the remembered one. The cache therefore never hides a write that has preceded the search.
// The zero value is ready to use, and safe for concurrent use.
type SearchCache struct {
	files objectstore.ByETag[searchedFile, scanned]
}

type searchedFile struct {
	prefix string
	ref    Ref
}

// scanned is the result of reading one stack's state file during a search of all stacks. rec has what could be read of the file, but
// without the stack's resources. err is set if the file could not be read completely.
type scanned struct {
	ref           Ref
	rec           *Record
	err           error
	importsUnread bool
}

// scan reads the state of every stack in the scope, in the same order as List. The last argument is a stack to leave out. State that is
// deleted during the scan is ignored. The caller must not change the states.
func (s *Store) scan(ctx context.Context, scope Scope, skip Ref) ([]scanned, error) {
	refs, etags, err := s.ListWithETags(ctx)
	if err != nil {
		return nil, err
	}
	refs = slices.DeleteFunc(refs, func(ref Ref) bool { return ref == skip })
	all := make([]scanned, len(refs))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrentReads)
	for i, ref := range refs {
		g.Go(func() error {
			ok, err := scope.reads(ctx, ref)
			if ok && err == nil {
				all[i], err = s.scanOne(ctx, ref, etags[ref])
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(r scanned) bool { return r.ref == Ref{} }), nil
}

// scanOne reads a state that had the given ETag in the listing. It returns the zero value if the state no longer exists.
func (s *Store) scanOne(ctx context.Context, ref Ref, listed string) (scanned, error) {
	file := searchedFile{prefix: s.prefix(), ref: ref}
	if s.Searches != nil {
		if known, ok := s.Searches.files.Get(file, listed); ok {
			return known, nil
		}
	}
	rec, etag, found, err := s.LoadLenient(ctx, ref.Stack, ref.Region)
	var damaged *DamagedError
	var version *VersionError
	switch {
	case errors.Is(err, ErrNotFound):
		return scanned{}, nil
	case err == nil, errors.As(err, &damaged), errors.As(err, &version):
	default:
		return scanned{}, err
	}
	if rec != nil {
		rec.Resources = nil // drop the resources, because those of all stacks together may not fit in memory
	}
	r := scanned{ref: ref, rec: rec, err: err}
	for k := range found {
		found[k].Severity = diag.Error
		if d := found[k]; d.Path == "imports" || strings.HasPrefix(d.Path, "imports.") {
			r.importsUnread = true
		}
	}
	if len(found) > 0 {
		r.err = &DamagedError{Diagnostics: found}
	}
	if s.Searches != nil && r.err == nil {
		s.Searches.files.Put(file, etag, r)
	}
	return r, nil
}
