package direct

import (
	"context"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// doubt looks for what an earlier create has made. What has the mark is ours; a resource without tags is when it has what is
// desired and an earlier call may have been made.
func (m *machine[C]) doubt(ctx context.Context, c *Call[C], pos *position) (time.Duration, error) {
	var found Found
	if m.kind.Find != nil {
		var err error
		if found, err = m.kind.Find(ctx, c); err != nil && !provider.IsNotFound(m.errors.wrap(err)) {
			return 0, err
		}
	}
	switch {
	case found.ID != "" && (m.ours(c, found) || pos.Unmarked && c.Doubt && found.Tags[markKey] == ""):
		pos.made(found.ID)
		return 0, nil
	case found.ID != "":
		return 0, &provider.Error{
			Kind: provider.KindAlreadyExists, Code: "AlreadyExists",
			Message: fmt.Sprintf("there is a %s with this name, and this operation has not made it", c.Type),
		}
	case pos.Taken && pos.Tries < maxTries:
		return pause(pos.Tries), nil // the name is taken by something that can't be read yet
	case pos.Taken:
		// What had the name may have been on its way out. If not, the second refusal stands, in the service's own words.
	case m.kind.Identity == ByMark && m.clock.Now().Sub(pos.since(m.clock.Now())) < orElse(m.kind.Window, defaultWindow):
		return pause(pos.Tries), nil
	}
	pos.Phase, pos.DoubtSince = phaseCreate, time.Time{}
	return 0, nil
}

func (m *machine[C]) ours(c *Call[C], found Found) bool {
	switch {
	case m.kind.Identity == ByMark:
		return true
	case found.Tags != nil:
		return found.Tags[markKey] == c.Mark()
	case m.kind.Identity == ByName:
		return c.Doubt && found.Properties != nil && asDesired(c, found.Properties)
	}
	return true
}

// asDesired reports whether a resource has every property that the template gives and that can be read of it.
func asDesired[C any](c *Call[C], live map[string]any) bool {
	for name, want := range c.Properties {
		if live[name] != nil && !Covers(c.Type, name, live[name], want) {
			return false
		}
	}
	return true
}
