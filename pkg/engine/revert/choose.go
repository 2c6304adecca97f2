package revert

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// minCommit is the shortest beginning of a commit that names a version.
const minCommit = 7

// History is what is known of one selected stack.
type History struct {
	addrs.StackRef
	// Record is empty if the stack has none. A version without a File has been converted from those of release 0.12.0's rollouts.
	deployed.Record

	// ETag is that of the stack's state, or "" if it has none. Modified is when that was saved.
	ETag     string
	Modified time.Time
	// Unrecorded is true if the stack has been deployed without its record, as by cdkd.
	Unrecorded bool
	// InRollout is the environment that `slipway rollout revert` has named, for the advice of a refusal.
	InRollout string
}

// change is the newest deploy that has changed a stack. One that the record lacks has only a time.
type change struct {
	deployed.Source
	complete bool
}

func (h *History) newestChange() (change, bool) {
	newest := h.Newest()
	switch {
	case h.Unrecorded && len(h.Versions) > 0:
		return change{Source: deployed.Source{Time: h.Modified}}, true
	case newest == nil, h.ETag == "" && h.Pruned == nil:
		return change{}, false
	}
	return change{Source: *newest, complete: h.Pruned == nil && h.Partly == nil}, true
}

// Index returns the position of the newest version that a deploy has made or repeated, or -1.
func (h *History) Index(id string) int {
	return slices.IndexFunc(h.Versions, func(v deployed.Version) bool { return v.Named(id) != nil })
}

// runsNewest reports whether the stack is as its newest version has left it.
func (h *History) runsNewest() bool {
	return len(h.Versions) > 0 && !h.Unrecorded && h.Partly == nil && h.Pruned == nil
}

// hasReturnedTo reports whether the stack already runs the version at a position, because reverts have led back to it.
func (h *History) hasReturnedTo(at int) bool {
	return h.runsNewest() && (h.original(0) == h.original(at) || h.Versions[0].Content == h.Versions[at].Content)
}

// original returns the ID of the deploy whose app the version at a position has, however many reverts lie in between.
func (h *History) original(at int) string {
	id := h.Versions[at].ID()
	for _, v := range h.Versions[at:] {
		if v.ID() == id && v.Revert != nil {
			id = v.Revert.Version
		}
	}
	return id
}

// MayHaveReceived reports whether a move may have given the stack all that it has. No deploy has changed such a stack, so a revert would
// not look for resources in it.
func (h *History) MayHaveReceived() bool {
	return h.runsNewest() && h.Versions[0].Found && h.StateETag == h.ETag
}

// choice says which version each stack gets.
type choice struct {
	// undoes and to are those of runlog.Reversal.
	undoes, to string
	// returns has the position of each returning stack's version in its record.
	returns map[*History]int
	// added are the stacks that did not exist at that time. So are those in received, if a move has given them their first state. Only
	// their resources show that.
	added, received []*History
	// skipped are the IDs of the later deploys that have failed and left no change.
	skipped []string
}

// choose decides which version each of the selected stacks gets. to is request.Revert.To. The error is diag.Diagnostics.
func choose(stacks []*History, to string) (*choice, error) {
	c := &choice{returns: map[*History]int{}}
	var err error
	if to != "" {
		err = c.returnTo(stacks, to)
	} else {
		err = c.undoNewest(stacks)
	}
	return c, err
}

// undoNewest reverts the newest deploy that has changed one of the stacks. If that is a revert, it only finishes that.
func (c *choice) undoNewest(stacks []*History) error {
	var newest change
	var changed *History
	var recorded time.Time
	for _, h := range stacks {
		last, found := h.newestChange()
		if found && (changed == nil || last.Time.After(newest.Time)) {
			newest = last
			changed = h
		}
		if last.Run != "" && last.Time.After(recorded) {
			recorded = last.Time
		}
	}

	switch {
	case changed == nil:
		return noEarlierVersion(stacks[0])
	case newest.Revert != nil:
		return c.finish(stacks, newest, changed)
	}

	c.undoes = newest.ID()
	for _, h := range stacks {
		for _, s := range h.RolledBack {
			if s.Time.After(newest.Time) && s.ID() != c.undoes && !slices.Contains(c.skipped, s.ID()) {
				c.skipped = append(c.skipped, s.ID())
			}
		}

		last, found := h.newestChange()
		if !found || last.ID() != c.undoes || (last.Run == "" && last.Time.Before(recorded)) {
			continue
		}
		if err := c.undo(h); err != nil {
			return err
		}
	}
	return nil
}

// undo gives a stack the version that it had before the deploy c.undoes.
func (c *choice) undo(h *History) error {
	earlier := 0
	if len(h.Versions) > 0 && h.Versions[0].ID() == c.undoes {
		earlier = 1
	}

	switch {
	case earlier == 1 && h.Versions[0].Created:
		c.added = append(c.added, h)
	case earlier == len(h.Versions):
		return c.withoutVersion(h)
	default:
		c.returns[h] = earlier
	}
	return nil
}

// withoutVersion accepts a stack that has no version of the wanted time only if it may not have existed then.
func (c *choice) withoutVersion(h *History) error {
	oldest := deployed.Version{Source: *cmp.Or(h.Partly, &deployed.Source{}), First: h.Has == nil}
	if len(h.Versions) > 0 {
		oldest = h.Versions[len(h.Versions)-1]
	}

	switch {
	case oldest.Created && h.ETag == "":
	case oldest.Created:
		c.added = append(c.added, h)
	case oldest.First:
		c.received = append(c.received, h)
	default:
		return c.notKept(h)
	}
	return nil
}

// finish repeats a revert for the stacks that it has not completed. changed is one that it has changed.
func (c *choice) finish(stacks []*History, revert change, changed *History) error {
	c.undoes = revert.Revert.Undoes
	c.to = revert.Revert.To

	var untouched []*History
	for _, h := range stacks {
		last, found := h.newestChange()
		continues := last.Revert != nil && last.Revert.Undoes == c.undoes && last.Revert.To == c.to
		switch {
		case continues && last.complete:
		case continues && h.Index(last.Revert.Version) >= 0:
			c.returns[h] = h.Index(last.Revert.Version)
		case c.to != "":
			untouched = append(untouched, h)
		case found && c.undoes != "" && last.ID() == c.undoes:
			if err := c.undo(h); err != nil {
				return err
			}
		}
	}

	if until, found := endOf(stacks, c.to); found {
		for _, h := range untouched {
			if err := c.asOf(h, until); err != nil {
				return err
			}
			if at, returns := c.returns[h]; returns && h.hasReturnedTo(at) {
				delete(c.returns, h)
			}
		}
	}
	if len(c.returns) == 0 {
		return alreadyReverted(stacks, changed, revert)
	}
	return nil
}

// returnTo gives each stack what it ran when a version ended.
func (c *choice) returnTo(stacks []*History, name string) error {
	c.to = versionNamed(stacks, name)
	until, found := endOf(stacks, c.to)
	if !found {
		return unknownVersion(stacks, name)
	}

	for _, h := range stacks {
		if err := c.asOf(h, until); err != nil {
			return err
		}
	}

	// The stacks run that version already. Its deploy changes nothing, and succeeds.
	if len(c.returns) == 0 {
		for _, h := range stacks {
			if h.Index(c.to) == 0 && h.ETag != "" {
				c.returns[h] = 0
			}
		}
	}
	if len(c.returns) == 0 {
		return unknownVersion(stacks, name)
	}
	return nil
}

// asOf gives a stack the version that it ran at a time.
func (c *choice) asOf(h *History, until time.Time) error {
	at := slices.IndexFunc(h.Versions, func(v deployed.Version) bool { return !v.Time.After(until) })
	if own := h.Index(c.to); own >= 0 && h.Versions[own].File == "" { // The times of converted versions are not exact.
		at = own
	}
	if at < 0 { // An earlier revert may have brought back a version that has left the list since.
		at = slices.IndexFunc(h.Versions, func(v deployed.Version) bool { return v.Revert != nil && v.Revert.To == c.to })
	}

	switch {
	case h.Pruned != nil && h.Pruned.Time.Before(until), h.ETag == "" && h.Pruned == nil:
	case at == 0 && h.runsNewest():
	case at >= 0:
		c.returns[h] = at
	case h.Modified.After(until), h.Pruned != nil:
		return c.withoutVersion(h)
	}
	return nil
}

// versionNamed returns the ID of the version that the user means by its ID, or else that of the newest version with such a commit.
func versionNamed(stacks []*History, name string) string {
	var newest deployed.Source
	for _, h := range stacks {
		for _, v := range h.Deploys() {
			if strings.EqualFold(v.ID(), name) {
				return v.ID()
			}
			if len(name) >= minCommit && strings.HasPrefix(v.Commit, strings.ToLower(name)) && v.Time.After(newest.Time) {
				newest = v
			}
		}
	}
	return newest.ID()
}

// endOf returns when the last of the stacks has got a version.
func endOf(stacks []*History, version string) (end time.Time, found bool) {
	for _, h := range stacks {
		at := h.Index(version)
		if at < 0 {
			continue
		}
		if got := h.Versions[at].Named(version).Time; !found || got.After(end) {
			end = got
			found = true
		}
	}
	return end, found
}

// returnOf describes the version that a stack returns to.
func (c *choice) returnOf(h *History) request.Return {
	v := h.Versions[c.returns[h]]
	return request.Return{
		Reversal: runlog.Reversal{Version: v.ID(), Undoes: c.undoes, To: c.to}, Commit: v.Commit, Subject: v.Subject, SourceURL: v.SourceURL,
	}
}
