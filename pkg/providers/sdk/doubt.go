package sdk

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// findCreated looks for a resource that an earlier create request of this operation created. A resource belongs to this operation if it is
// tagged with the operation's ID (Call.Mark). A resource without tags must meet three conditions instead: its name was unused before the
// first create, an earlier request may have created it, and it has the desired properties.
func (m *machine[C]) findCreated(ctx context.Context, c *Call[C], pos *position) (time.Duration, error) {
	var found Found
	if m.kind.Find != nil {
		var err error
		switch found, err = m.kind.Find(ctx, c); {
		case err == nil, m.errors.IsKind(err, provider.KindNotFound):
		case pos.Unsent && !m.kind.LookFirst && m.errors.IsKind(err, provider.KindAccessDenied):
			// Access was denied for the lookup that checks whether the name is unused. The create can proceed anyway, because the service
			// itself rejects a duplicate name. The provider only loses the ability to recover from a lost response.
			found = Found{}
			pos.Unchecked = true
		case resourcetype.Of(c.Type).OptionalLookup != "" && !c.Preview && m.errors.IsKind(err, provider.KindAccessDenied):
			c.Warn("the resource may have existed before, because " + resourcetype.Of(c.Type).OptionalLookup + " is denied")
		default:
			return 0, err
		}
	}
	switch {
	case found.ID != "" && (m.ours(c, found) || pos.Unmarked && c.Doubt && found.Tags[markKey] == ""):
		pos.created(found.ID)
		return 0, nil
	case found.ID != "":
		return 0, &provider.Error{
			Kind: provider.KindAlreadyExists, Code: "AlreadyExists",
			Message: fmt.Sprintf("a resource of type %s with this name exists, and this operation has not created it", c.Type),
		}
	case pos.Unsent:
		pos.Phase = phaseCreate
		pos.Unsent = false
		if pos.Tries > 0 {
			// The progress that was last saved says that no create request has been sent. Return a short wait, so that the deploy engine
			// saves the new progress before the create is sent.
			return time.Second, nil
		}
		return 0, nil
	case pos.Taken && pos.Tries < maxTries:
		return pause(pos.Tries), nil // The name is taken by a resource that can't be read yet.
	case pos.Taken:
		// The service reported the name as taken, but repeated lookups found nothing. The resource with that name may have been deleted in the
		// meantime, so retry the create. If the resource still exists, the retry fails with the service's own error.
	case m.kind.Identity == ByMark && m.clock.Now().Sub(pos.since(m.clock.Now())) < orElse(m.kind.Window, defaultWindow):
		return pause(pos.Tries), nil
	}
	pos.Phase = phaseCreate
	pos.UnknownSince = time.Time{}
	return 0, nil
}

func (m *machine[C]) ours(c *Call[C], found Found) bool {
	switch {
	case m.kind.Identity == ByMark:
		return true
	case found.Tags != nil:
		return found.Tags[markKey] == c.Mark()
	case m.kind.Identity == ByName:
		wasFree := m.checksNameFirst() && !c.pos.Unchecked
		return wasFree && c.Doubt && found.Properties != nil && asDesired(c, found.Properties)
	}
	return true
}

// checksNameFirst reports whether a create begins by checking that the name is free.
func (m *machine[C]) checksNameFirst() bool {
	return m.kind.Identity == ByName && (m.kind.LookFirst || m.kind.Unmarkable)
}

// withoutEffect sets NoEffect on the error of a create if the operation has certainly created nothing. That is the case if no create
// request was sent, or if the service rejected every one.
func withoutEffect[C any](c *Call[C], err error) error {
	failure, ok := errors.AsType[*provider.Error](err)
	if !ok || !c.Creating() || c.pos.ID != "" || failure.PhysicalID != "" {
		return err
	}
	unknown := c.Doubt || c.pos.UnknownCreates > 0 || c.pos.Taken || failure.Kind == provider.KindUnavailable || failure.Kind == provider.KindTimeout
	if unknown && !c.pos.Unsent {
		return err
	}
	marked := *failure
	marked.NoEffect = true
	return &marked
}

// asDesired reports whether every readable property of a resource matches the template.
func asDesired[C any](c *Call[C], live map[string]any) bool {
	for name, want := range c.Properties {
		if live[name] != nil && !Covers(c.Type, name, live[name], want) {
			return false
		}
	}
	return true
}
