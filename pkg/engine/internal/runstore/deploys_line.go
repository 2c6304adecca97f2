package runstore

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
)

// ListedDeploy is one deploy in the line of LatestDeploys.
type ListedDeploy struct {
	PlannedDeploy
	// Begun is true once the deploy has been planned in its turn. From then on it waits for no other deploy.
	Begun bool `json:"begun,omitempty"`
}

// EarlierDeploy is a deploy that comes before a listed one, and shares a stack with it.
type EarlierDeploy struct {
	RunID string
	// Covered is true if the listed deploy would supersede it while it waits for its first approval.
	Covered bool
}

func (l *LatestDeploys) placeOf(runID string) int {
	return slices.IndexFunc(l.Line, func(d ListedDeploy) bool { return d.RunID == runID })
}

// Join puts a deploy into the line by the time of its submission, but behind every deploy that has begun. It is idempotent.
func (l *LatestDeploys) Join(own PlannedDeploy) {
	if l.placeOf(own.RunID) >= 0 {
		return
	}

	at := len(l.Line)
	for at > 0 && !l.Line[at-1].Begun && own.precedes(l.Line[at-1].PlannedDeploy) {
		at--
	}
	l.Line = slices.Insert(l.Line, at, ListedDeploy{PlannedDeploy: own})
}

// precedes reports whether a deploy was submitted before another one, by the clocks of both the callers and the control plane.
func (d PlannedDeploy) precedes(other PlannedDeploy) bool {
	return d.RunID < other.RunID && d.Submitted < other.Submitted
}

// oldestChecked is how many of the line's first deploys each new one checks, so that those of stacks that are never deployed again leave too.
const oldestChecked = 2

// Prune removes ended deploys from the line. It checks only the oldest, and those that share a stack with a new deploy.
func (l *LatestDeploys) Prune(own PlannedDeploy, hasEnded func(runID string) (bool, error)) error {
	var checked []string
	for i, d := range l.Line {
		if i < oldestChecked || slices.ContainsFunc(d.Stacks, own.has) {
			checked = append(checked, d.RunID)
		}
	}

	ended, err := parallel.Map(checked, hasEnded)
	if err != nil {
		return err
	}
	l.Line = slices.DeleteFunc(l.Line, func(d ListedDeploy) bool {
		i := slices.Index(checked, d.RunID)
		return i >= 0 && ended[i]
	})
	return nil
}

// Earlier returns the deploys that a run may have to wait for, with the nearest one last. These include the planned deploys that are not in
// the line. It returns none if the run has begun or is not in the line.
func (l *LatestDeploys) Earlier(runID string) (earlier []EarlierDeploy) {
	at := l.placeOf(runID)
	if at < 0 || l.Line[at].Begun {
		return nil
	}

	own := l.Line[at].PlannedDeploy
	add := func(d PlannedDeploy) {
		if slices.ContainsFunc(d.Stacks, own.has) {
			earlier = append(earlier, EarlierDeploy{RunID: d.RunID, Covered: own.covers(d)})
		}
	}

	for _, d := range slices.Backward(l.Deploys) {
		if latestFirst(own, d) < 0 && l.placeOf(d.RunID) < 0 {
			add(d)
		}
	}
	for _, d := range l.Line[:at] {
		add(d.PlannedDeploy)
	}
	return earlier
}

// Begin records that a run of the line has been planned in its turn.
func (l *LatestDeploys) Begin(runID string) {
	if at := l.placeOf(runID); at >= 0 {
		l.Line[at].Begun = true
	}
}
