package sdk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// facets applies the next group of properties (a Facet) that the operation has to create or update.
func (m *machine[C]) facets(ctx context.Context, c *Call[C], pos *position) error {
	for ; pos.Facet < len(m.kind.Facets); pos.Facet++ {
		f := m.kind.Facets[pos.Facet]
		if !f.due(c, pos.Operation) {
			continue
		}

		needed, err := m.withNeededResets(ctx, c, f)
		if err != nil {
			return err
		}
		if !f.due(needed, pos.Operation) {
			continue
		}

		current, err := m.onLive(ctx, needed, f)
		if err != nil {
			return err
		}
		switch err := f.Put(ctx, f.fill(current)); {
		case errors.Is(err, ErrAgain) && pos.Rounds < maxRounds:
			pos.Written = true
			pos.Rounds++
			pos.Phase = phaseStable
			return nil
		case errors.Is(err, ErrAgain):
			return &provider.Error{Kind: provider.KindTimeout, Code: "NotStabilized", Message: fmt.Sprintf("%s takes more calls than it should", strings.Join(f.Properties, ", "))}
		case err != nil:
			return err
		}
		pos.Written = true
		pos.Facet++
		pos.Rounds = 0
		if f.Settle && m.kind.Stable != nil {
			pos.Phase = phaseStable
		}
		return nil
	}
	pos.Phase = phaseAwait
	if pos.Stopped {
		pos.Phase = phaseRead
	}
	return nil
}

// pending reports whether any group of properties (a Facet) still has to be applied.
func (m *machine[C]) pending(c *Call[C], pos position) bool {
	return slices.ContainsFunc(m.kind.Facets[min(pos.Facet, len(m.kind.Facets)):], func(f Facet[C]) bool { return f.due(c, pos.Operation) })
}

// onlyTags reports whether an operation is an update of nothing but tags, which AWS does not have to roll out.
func (m *machine[C]) onlyTags(c *Call[C], pos position) bool {
	tags := tagProperty(c.Type)
	return pos.Operation == opUpdate && c.Unfinished == nil && !slices.ContainsFunc(m.kind.Facets, func(f Facet[C]) bool {
		return !slices.Contains(f.Properties, tags) && f.due(c, opUpdate)
	})
}

// due reports whether a create or an update has to apply this group of properties, by calling f.Put.
func (f Facet[C]) due(c *Call[C], operation string) bool {
	if f.Due != nil {
		return f.Due(c)
	}
	if operation == opCreate {
		return f.AfterCreate || !f.Created && slices.ContainsFunc(f.Properties, c.Has)
	}
	return slices.ContainsFunc(f.Properties, c.Changed)
}

// fill returns a copy of c in which each property of this group that was removed from the template is set to its value in f.Defaults.
func (f Facet[C]) fill(c *Call[C]) *Call[C] {
	filled := *c
	filled.Properties = maps.Clone(c.Properties)
	for name, value := range f.Defaults {
		if c.Removed(name) {
			filled.Properties[name] = value
		}
	}
	return &filled
}
