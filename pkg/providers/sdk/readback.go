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
)

// readBack checks that the read at the end of an update shows the changes. If a change is not visible yet, it returns the delay before the
// next read. If the change never becomes visible, it returns an error. The same holds for a removal whose reset value was sent. Any
// other removal that is not visible only causes a warning.
func (m *machine[C]) readBack(c *Call[C], live Live) (time.Duration, error) {
	// Skip the check with --no-wait, because the user has accepted that changes may be pending. Skip it in a rollback too, because AWS can't
	// revert some settings.
	if c.pos.Operation != opUpdate || c.Wait == provider.WaitNone || c.Undoing || c.pos.Stopped {
		return 0, nil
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
		return min(max(waited, time.Second), 30*time.Second), nil
	}
	return 0, &provider.Error{
		Kind: provider.KindFailed, Code: CodeNotApplied,
		Message: "AWS accepted the update, but the resource still has its previous " + strings.Join(stale, ", "),
	}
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
