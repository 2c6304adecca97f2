package sdk

import (
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// goneTimeout is how long the provider keeps retrying a delete that returns NotFound while reads still find the resource.
const goneTimeout = 5 * time.Minute

// deleteOrConfirm sends the delete, and reports whether the resource is known to be gone already. If the delete returns NotFound, it
// confirms that with a read, because the error may refer to another resource or result from eventual consistency. If the read still finds
// the resource, the delete is sent again after a pause.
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
		return true, nil // If the role may delete the resource but not read it, trust the delete's response.
	case err != nil && !errors.Is(err, ErrWait):
		return false, err
	case m.kind.Gone != nil, c.Since("still exists") < goneTimeout:
		// Keep waiting. If the type deletes asynchronously (Kind.Gone is set), goneTimeout does not apply, and only the operation's
		// deadline limits the wait.
		return false, ErrWait
	}
	failure := m.errors.wrap(notFound)
	return false, &provider.Error{
		Kind: provider.KindFailed, Code: "NotDeleted", RequestID: failure.RequestID,
		Message: "the resource still exists, although its delete fails with " + failure.Code + ": " + failure.Message,
	}
}

// lingerTime is how long reads may find a deleted resource.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_DeleteQueue.html
const lingerTime = time.Minute

// holdsName reports whether the next deploy could find the custom name of the deleted resource taken.
func (m *machine[C]) holdsName(c *Call[C]) bool {
	facts := resourcetype.Of(c.Type)
	return facts.Lingers && c.Known(facts.Name.Property) != nil
}

// gone reports whether a delete that AWS has accepted is complete. Without Kind.Gone, a failed read is no reason to doubt that.
func (m *machine[C]) gone(ctx context.Context, c *Call[C]) (bool, error) {
	if m.kind.Gone != nil {
		return m.kind.Gone(ctx, c)
	}
	_, err := m.read(ctx, c)
	return err != nil || c.Since("lingers") > lingerTime, nil
}
