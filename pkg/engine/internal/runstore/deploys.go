package runstore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// LatestDeploys lists the planned deploys of one principal and group that no later one covers. It is slipway/latest/{hash}.json. Each
// deploy adds itself with a conditional write, so of any two deploys, one finds the other.
type LatestDeploys struct {
	// Deploys are sorted from the latest submission to the earliest.
	Deploys []PlannedDeploy `json:"deploys"`
	// Line has the admitted deploys that wait for earlier ones, from the first to the last. Some may have ended.
	Line []ListedDeploy `json:"line,omitempty"`
}

// PlannedDeploy is one deploy in LatestDeploys.
type PlannedDeploy struct {
	RunID string `json:"runId"`
	// Submitted has the form of a run ID, and orders the deploys.
	Submitted string `json:"submitted"`
	// Stacks are the sorted digests of its stacks.
	Stacks []string `json:"stacks"`
	// WaitsUntil is when its request for approval expires. It is zero if the deploy does not wait for an approval.
	WaitsUntil time.Time `json:"waitsUntil,omitzero"`
}

// maxPastDeploys is how many deploys the list keeps besides those that wait. They matter only to an earlier deploy that is still being
// planned.
const maxPastDeploys = 100

// NewPlannedDeploy describes a deploy of some stacks. Its ID has the time of its submission, by the caller's clock. If that clock is
// ahead, the time of the admission counts instead, so that the deploy can't supersede those that follow it.
func NewPlannedDeploy(h runlog.Header, stacks []addrs.StackRef) PlannedDeploy {
	digests := collections.Map(stacks, func(s addrs.StackRef) string { return Digest(StackID(s))[:16] })
	return PlannedDeploy{RunID: h.RunID, Submitted: min(h.RunID, state.DeploymentRunID(h.CreatedAt, 0)), Stacks: collections.SortUnique(digests)}
}

func latestFirst(a, b PlannedDeploy) int {
	return cmp.Or(cmp.Compare(b.Submitted, a.Submitted), cmp.Compare(b.RunID, a.RunID))
}

func (d PlannedDeploy) has(stack string) bool {
	_, found := slices.BinarySearch(d.Stacks, stack)
	return found
}

// covers reports whether d was submitted after another deploy, and has all of its stacks.
func (d PlannedDeploy) covers(other PlannedDeploy) bool {
	lacks := func(stack string) bool { return !d.has(stack) }
	return latestFirst(d, other) < 0 && !slices.ContainsFunc(other.Stacks, lacks)
}

// Add adds or updates a deploy, and removes those that it covers. If a later deploy covers it, the list stays as it is. outdated are the
// covered runs that may still wait for their first approval, and successor is the run that covers them.
func (l *LatestDeploys) Add(own PlannedDeploy, now time.Time) (outdated []string, successor string) {
	latest := own
	if i := slices.IndexFunc(l.Deploys, func(d PlannedDeploy) bool { return d.covers(own) }); i >= 0 {
		latest = l.Deploys[i]
	}
	all := append(slices.DeleteFunc(l.Deploys, func(d PlannedDeploy) bool { return d.RunID == own.RunID }), own)
	slices.SortFunc(all, latestFirst)
	l.Deploys = nil
	past := 0
	for _, d := range all {
		waits := now.Before(d.WaitsUntil)
		switch {
		case latest.covers(d):
			if waits {
				outdated = append(outdated, d.RunID)
			}
		case waits:
			l.Deploys = append(l.Deploys, d)
		case past < maxPastDeploys:
			l.Deploys = append(l.Deploys, d)
			past++
		}
	}
	return outdated, latest.RunID
}

// UpdateLatestDeploys applies change to the list of a principal and group, and stores the result unless it is the same. It calls change
// again after a conflict.
func UpdateLatestDeploys(ctx context.Context, s objectstore.Store, clk clock.Clock, principal, group string, change func(*LatestDeploys) error) error {
	key := layout.LatestDeploys.Key(Digest(principal, group))
	return objectstore.Shared{Store: s, Key: key, Clock: clk, Attempts: 100}.Update(ctx, func() ([]byte, string, error) {
		var list LatestDeploys
		obj, err := s.Get(ctx, key)
		if err == nil {
			err = Decode(key, obj.Body, &list)
		}
		if err != nil && !IsAbsent(err) {
			return nil, "", fmt.Errorf("reading the latest deploys of %s: %w", principal, err)
		}
		if err := change(&list); err != nil {
			return nil, "", err
		}
		body, err := Encode(key, &list)
		if err != nil || bytes.Equal(body, obj.Body) {
			return nil, "", err
		}
		return body, obj.ETag, nil
	})
}
