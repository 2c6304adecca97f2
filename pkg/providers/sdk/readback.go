package sdk

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const (
	// CodeNotApplied is the error code for an update that the service accepted but did not apply.
	CodeNotApplied = "NotApplied"

	// readBackTimeout is how long reads of a stable resource may still return its previous values.
	readBackTimeout = 5 * time.Minute
	// staleNote is the key under which Call.Since saves the time when a read first returned the values from before the update.
	staleNote = "stale"
	// removalTimeout replaces readBackTimeout if a rollback only removes a value, which AWS may keep for good.
	removalTimeout = time.Minute
	// irreversibleNote is the key under which Call.Irreversible saves its properties.
	irreversibleNote = "irreversible"
)

// readBack checks that the read at the end of an update shows the changes. If a change is not visible yet, it returns the delay before the
// next read. If the change never becomes visible, it returns an error. The same holds for a removal whose reset value was sent. Any
// other removal that is not visible only causes a warning.
func (m *machine[C]) readBack(c *Call[C], live Live) (time.Duration, error) {
	// With --no-wait, the user has accepted that changes may be pending. A rollback is still checked if nothing is.
	mayBePending := c.Wait == provider.WaitNone && (!c.Undoing || c.pos.Unstable)
	if c.pos.Operation != opUpdate || mayBePending || c.pos.Stopped {
		return 0, nil
	}
	if c.Undoing {
		return m.readBackRevert(c, live), nil
	}

	defaults := m.defaults(c)
	stale := collections.SortUnique(slices.Concat(readback.Unchanged(c.Request, live.Properties), readback.NotReset(c.Request, defaults, live.Properties)))
	if len(stale) == 0 {
		if remaining := readback.Unremoved(c.Request, defaults, live.Properties); len(remaining) > 0 {
			c.Warn(texts.JoinNonEmpty("; ", c.Noted(warningNote), readback.Warning(remaining)))
		}
		return 0, nil
	}

	if waited := c.Since(staleNote); waited < readBackTimeout {
		return nextRead(waited), nil
	}
	return 0, &provider.Error{
		Kind: provider.KindFailed, Code: CodeNotApplied,
		Message: "AWS accepted the update, but the resource still has its previous " + strings.Join(stale, ", "),
	}
}

// readBackRevert is readBack for a rollback. A revert does not fail for what it has not restored, so that the rollback goes on.
func (m *machine[C]) readBackRevert(c *Call[C], live Live) time.Duration {
	defaults := m.defaults(c)
	revert := c.Request
	revert.Previous = collections.Merge(c.declared.Previous, c.Previous)
	names := Without(readback.Unrestored(revert, collections.Merge(m.kind.Implied, defaults), live.Properties), strings.Fields(c.Noted(irreversibleNote)))
	if len(names) == 0 {
		return 0
	}

	limit := removalTimeout
	written := slices.Concat(readback.Unchanged(c.Request, live.Properties), readback.NotReset(c.Request, defaults, live.Properties))
	if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(written, name) }) {
		limit = readBackTimeout
	}
	if waited := c.Since(staleNote); waited < limit && slices.ContainsFunc(names, c.Changed) {
		c.Waiting("a read still returns the failed deploy's value of " + strings.Join(names, ", "))
		return nextRead(waited)
	}

	c.NotInForce(*readback.NotRestored(names))
	return 0
}

// nextRead returns the delay before another read, given how long the reads have been stale.
func nextRead(waited time.Duration) time.Duration {
	return min(max(waited, time.Second), 30*time.Second)
}

// Irreversible says that a rollback leaves properties as they are because AWS can't revert their change, as with grown storage. They don't
// make the rollback incomplete.
func (c *Call[C]) Irreversible(properties ...string) {
	all := slices.Concat(strings.Fields(c.Noted(irreversibleNote)), properties)
	c.Note(irreversibleNote, strings.Join(collections.SortUnique(all), " "))
}

// defaults returns the values that the provider sends in place of removed properties. The value is nil for a number that has an API
// call of its own and no default, such as a log group's retention, because that call deletes the setting.
func (m *machine[C]) defaults(c *Call[C]) map[string]any {
	all := map[string]any{}
	for _, f := range m.kind.Facets {
		if len(f.Properties) == 1 && c.Schema().At(f.Properties).Of(schema.KindInteger) != nil {
			all[f.Properties[0]] = nil
		}
		maps.Copy(all, f.Defaults)
	}
	return all
}
