package revert

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// A rollout chooses its versions once, when its revert begins. It plans, waits and deploys later, and each of those runs gets that choice.

// Decision says which version each stack of a rollout's revert gets.
type Decision struct {
	// To is the ID of the newest deploy whose app the stacks get back.
	To string `json:"to"`
	// Stacks has the returning stacks, by addrs.StackRef.String. Their Inexact has the reasons to ask that a plan would not find.
	Stacks map[string]request.Return `json:"stacks,omitempty"`
	// Left lists the stacks that have no earlier version, and stay.
	Left []addrs.StackRef `json:"left,omitempty"`
}

// Decide chooses the versions for `slipway rollout revert`. to is request.Revert.To. failed is the version of the last rollout if that has
// failed without a change, and otherwise "". The error is diag.Diagnostics.
func Decide(stacks []*History, to, failed string) (Decision, error) {
	c, err := choose(stacks, to)
	switch {
	case err != nil:
		return Decision{}, err
	case len(c.returns) == 0 && len(c.added) > 0:
		return Decision{}, onlyAdded(c)
	case len(c.returns) == 0:
		return Decision{}, noEarlierVersion(stacks[0])
	}

	if failed != "" && !slices.Contains(c.skipped, failed) {
		c.skipped = append(c.skipped, failed)
	}
	return c.decision(stacks, false), nil
}

// DecideAfterFailure chooses the versions that the stacks of a failed stage had before its version. moved is true if the stage has moved
// resources, which a rollback does not revert.
func DecideAfterFailure(stacks []*History, version string, moved bool) Decision {
	c := &choice{undoes: version, returns: map[*History]int{}}
	for _, h := range stacks {
		at, changed := h.before(version, moved)
		switch {
		case !changed:
		case at == len(h.Versions), at > 0 && h.Versions[at-1].Created:
			c.added = append(c.added, h)
		default:
			c.returns[h] = at
		}
	}
	return c.decision(stacks, true)
}

// before returns the position of the version that a stack had before a rollout's version. changed is false if the stack has nothing of
// that version, also because somebody has reverted it.
func (h *History) before(version string, moved bool) (at int, changed bool) {
	own := func(s deployed.Source) bool { return s.ID() == version }
	listed := slices.IndexFunc(h.Versions, func(v deployed.Version) bool { return own(v.Source) })
	reverted := listed >= 0 && slices.ContainsFunc(h.Versions[:listed], func(v deployed.Version) bool { return v.Revert != nil })

	switch {
	case h.ETag == "":
		return 0, false
	case listed >= 0 && !reverted:
		return listed + 1, !h.Versions[listed].Found
	case h.Partly != nil:
		return 0, own(*h.Partly) || slices.ContainsFunc(h.RolledBack, own)
	}
	return 0, moved && !reverted && h.StateETag != h.ETag && !h.Unrecorded
}

func (c *choice) decision(stacks []*History, automatic bool) Decision {
	d := Decision{Stacks: map[string]request.Return{}, Left: refsOf(slices.Concat(c.added, c.received))}

	var newest deployed.Source
	var first string
	for _, h := range stacks {
		at, returns := c.returns[h]
		if !returns {
			continue
		}

		source := h.callAfter(at, c.sourceOf(h.Versions[at], stacks), stacks)
		r := withSource(c.returnOf(h), source)
		r.Automatic = automatic
		if h.discardsHotfix(at) {
			r.Inexact = []string{
				fmt.Sprintf("%s was deployed without a rollout after version %s, and the revert discards that change", h.StackRef, source.Supplier()),
			}
		}

		d.Stacks[h.String()] = r
		first = cmp.Or(first, h.String())
		if !source.Time.Before(newest.Time) {
			newest = source
		}
	}
	if first == "" {
		return d
	}

	d.To = newest.Supplier()
	for _, id := range c.skipped {
		d.Warn(first, fmt.Sprintf("the deploy of version %s has failed, so the revert skips it, and replaces version %s with version %s", id, c.undoes, d.To))
	}

	// A stack that the reverted rollout has left unchanged gets a deploy without changes, so that its record no longer names that rollout.
	for _, h := range stacks {
		if _, returns := c.returns[h]; !returns && c.outdates(h, newest) {
			c.returns[h] = 0
			r := c.returnOf(h)
			if newest.Version != "" {
				r = withSource(r, h.callAfter(0, newest, stacks))
			} else { // A plain deploy may have left this stack out.
				r = withSource(r, h.Versions[0].Source)
			}
			r.Automatic = automatic
			d.Stacks[h.String()] = r
		}
	}
	return d
}

// Warn adds a reason to ask before the revert of one of d.Stacks.
func (d Decision) Warn(stack, clause string) {
	r := d.Stacks[stack]
	r.Inexact = append(r.Inexact, clause)
	d.Stacks[stack] = r
}

// sourceOf returns the deploy after which a version is called: the one that the user has named, or else the last before the reverted one.
func (c *choice) sourceOf(v deployed.Version, stacks []*History) deployed.Source {
	if c.to != "" {
		return *cmp.Or(v.Named(c.to), &v.Source)
	}

	at := slices.IndexFunc(v.Repeats, func(s deployed.Source) bool { return s.ID() != c.undoes })
	if at < 0 {
		return v.Source
	}

	// A revert of other stacks may have left the repeating rollout behind.
	last := v.Repeats[at]
	for _, h := range stacks {
		for _, other := range h.Versions {
			if other.Revert != nil && other.Time.After(last.Time) {
				last = other.Source
			}
		}
	}
	if last.Version == "" {
		return v.Source
	}
	return last
}

// callAfter returns a deploy if its app has given the stack the version at a position, and otherwise that version's own deploy. They
// differ after a rollout that has succeeded for only some stacks, and after a revert of only some.
func (h *History) callAfter(at int, deploy deployed.Source, stacks []*History) deployed.Source {
	v := h.Versions[at]
	then := h.Index(deploy.Supplier())
	if end, found := endOf(stacks, deploy.Supplier()); found && then < 0 {
		then = slices.IndexFunc(h.Versions, func(v deployed.Version) bool { return !v.Time.After(end) })
	}

	if then >= 0 && (h.original(then) == h.original(at) || v.Available() && v.Content == h.Versions[then].Content) {
		return deploy
	}
	return v.Source
}

func withSource(r request.Return, s deployed.Source) request.Return {
	r.Rollout = s.Version
	r.Commit = s.Commit
	r.Subject = s.Subject
	r.SourceURL = s.SourceURL
	return r
}

// outdates reports whether a stack is unchanged, but its record names a rollout that the revert to the deploy to leaves behind.
func (c *choice) outdates(h *History, to deployed.Source) bool {
	if !h.runsNewest() || h.StateETag != h.ETag || h.Has == nil || !h.Versions[0].Available() || slices.Contains(c.added, h) || slices.Contains(c.received, h) {
		return false
	}

	repeats := h.Has.Rollout != "" && h.Has.Run != h.Versions[0].Run && h.Has.Supplier() != to.Supplier()
	return repeats && (h.Has.ID() == c.undoes || h.Has.Time.After(to.Time))
}

// discardsHotfix reports whether a plain deploy has changed the stack after its version at a position.
func (h *History) discardsHotfix(at int) bool {
	isPlain := func(s deployed.Source) bool { return s.Rollout == "" && s.Revert == nil }
	if h.Partly != nil && h.Partly.Rollout == "" {
		return true
	}
	return slices.ContainsFunc(h.Versions[:at], func(v deployed.Version) bool { return isPlain(v.Source) })
}

// Chosen is what a rollout gives Store.Complete.
type Chosen struct {
	Decision
	// NeedsApproval is true if the rollout has left its own question to the admission rules. Their approval then applies to any plan.
	NeedsApproval bool
	// Histories has all stacks of the request.
	Histories map[addrs.StackRef]*History
	// Converted has the files of each stack's converted versions, by deployed.Source.Version. Only the one to return to needs its Stack.
	Converted map[addrs.StackRef]map[string]*File
}

func (chosen *Chosen) among(stacks []*History) (*choice, error) {
	c := &choice{returns: map[*History]int{}}
	for _, h := range stacks {
		r, returns := chosen.Stacks[h.String()]
		at := h.Index(r.Version)
		switch {
		case !returns && slices.Contains(chosen.Left, h.StackRef):
			c.added = append(c.added, h)
		case !returns:
		case at < 0:
			return nil, unknownVersion([]*History{h}, r.Version)
		default:
			c.returns[h] = at
			c.undoes = r.Undoes
			c.to = r.To
		}
	}
	return c, nil
}

// automatic reports whether a rollout reverts its own failed stage.
func (chosen *Chosen) automatic() bool {
	for _, r := range chosen.Stacks {
		return r.Automatic
	}
	return false
}

// describe adds what the rollout has decided to a complete request. An environment must not stay broken for a resource that can't move
// back, so that only needs an approval.
func (chosen *Chosen) describe(req *request.Request, returning []*selected, match Match) {
	automatic := chosen.automatic()
	for i, s := range req.Stacks {
		if r, decided := chosen.Stacks[s.String()]; decided {
			r.Inexact = slices.Concat(r.Inexact, s.Return.Inexact)
			r.Assets = s.Return.Assets
			*s.Return = r
		}

		earlier, switches := returning[i].abandoned(match)
		s.Return.Inexact = append(s.Return.Inexact, earlier...)
		s.Return.Switches = switches
		s.Return.Automatic = automatic
		if s.Return.Rollout == chosen.To {
			req.Audit.Commit = s.Return.Commit
			req.Audit.Subject = s.Return.Subject
		}
	}

	first := req.Stacks[0].Return
	first.Inexact = append(first.Inexact, match.Obstacles...)
	req.Notes = nil // The rollout's events name the stacks that stay.
}
