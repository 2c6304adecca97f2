package direct

import (
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// goneTimeout is how long a resource may stay readable while its delete returns NotFound.
const goneTimeout = 5 * time.Minute

// deleteOrConfirm sends the delete and reports whether the resource is known to be gone already. A NotFound is confirmed by a read, because
// it may be about another resource, or come from a server that does not know ours yet. While the resource exists, the delete is repeated.
func (m *machine[C]) deleteOrConfirm(ctx context.Context, c *Call[C]) (gone bool, err error) {
	notFound := m.kind.Delete(ctx, c)
	if !m.errors.IsKind(notFound, provider.KindNotFound) {
		return false, notFound
	}
	if m.kind.Gone != nil {
		gone, err = m.kind.Gone(ctx, c)
	} else {
		_, err = m.read(ctx, c)
	}
	switch {
	case gone, m.errors.IsKind(err, provider.KindNotFound):
		return true, nil
	case m.errors.IsKind(err, provider.KindAccessDenied):
		return true, nil // A role that may delete but not read has to trust the delete's response.
	case err != nil && !errors.Is(err, ErrWait):
		return false, err
	case m.kind.Gone != nil, c.Since("still exists") < goneTimeout:
		return false, ErrWait // A delete in the background takes as long as the deadline allows.
	}
	failure := m.errors.wrap(notFound)
	return false, &provider.Error{
		Kind: provider.KindFailed, Code: "NotDeleted", RequestID: failure.RequestID,
		Message: "the resource still exists, although its delete fails with " + failure.Code + ": " + failure.Message,
	}
}
