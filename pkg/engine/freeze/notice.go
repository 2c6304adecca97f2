package freeze

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Notice is what a caller may know of a freeze. It has neither the selectors nor the exceptions.
type Notice struct {
	Reason string `json:"reason"`
	// From is zero if the freeze has been in force since it was stored.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until"`
	// Current is false for a coming freeze.
	Current bool `json:"current"`
}

// NoticeOf returns the notice of a freeze at a time. It returns false if the freeze has ended.
func NoticeOf(f Freeze, now time.Time) (Notice, bool) {
	from, until := Period(f)
	return Notice{Reason: state.Printable(f.Reason), From: from, Until: until}.At(now)
}

// At returns the notice as it reads at a time. It returns false if the freeze has ended by then.
func (n Notice) At(now time.Time) (Notice, bool) {
	n.Current = !now.Before(n.From)
	return n, n.Until.After(now)
}

// Notices returns the current and coming freezes of a stack, in the order in which they begin.
func (l List) Notices(stack addrs.StackRef, now time.Time) (list []Notice) {
	for _, f := range l {
		if n, applies := NoticeOf(f, now); applies && Covers(f, stack) {
			list = append(list, n)
		}
	}
	slices.SortStableFunc(list, func(a, b Notice) int { return a.From.Compare(b.From) })
	return list
}
