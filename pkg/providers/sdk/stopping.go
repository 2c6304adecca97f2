package sdk

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// This file decides which waits a stopping run can end, and what an operation leaves if it ends early.

// ErrBusy is ErrWait for a Put that has sent nothing, because the resource is busy with an earlier change. A stopping run ends that wait
// if it precedes the update's first write.
var ErrBusy = fmt.Errorf("the resource is busy: %w", ErrWait)

// Sent reports that the current Put has made its last write, and only waits for the result. Put calls it in every such step.
func (c *Call[C]) Sent() { c.pos.facetSent = true }

// Spreading reports that the current Put spreads a version. Put calls it in every such step. See provider.Outstanding.Leaves.
func (c *Call[C]) Spreading(leaves string) { c.pos.leaves = leaves }

// Stopped reports that Put has stopped spreading a version. The update makes its other writes, and ends without waiting for stability.
// kept has the properties that keep their old values, or is nil. It is saved with the operation's progress, so it must not be secret.
func (c *Call[C]) Stopped(kept map[string]any) {
	c.pos.Stopped = true
	c.pos.Kept = kept
	c.Properties = collections.Merge(c.Properties, kept)
}

// endsWait returns the error with which a stopping run ends the wait that a step has asked for, or nil.
func endsWait[C any](c *Call[C], wait time.Duration, stepErr error) error {
	switch {
	case !c.Stop:
	case c.pos.Phase == phaseWritable:
		return provider.StoppedBeforeWrite(c.pos.Unsent)
	case errors.Is(stepErr, ErrBusy) && c.pos.Operation == opUpdate && !c.pos.Written:
		return provider.StoppedBeforeWrite(false) // The resource may be busy with this update's own write, whose response was lost.
	case (wait > 0 || awscall.Temporary(stepErr) || awscall.Unanswered(stepErr)) && awaitsSignals(c):
		return provider.StoppedBeforeSignals(c.pos.ID)
	}
	return nil
}

// awaitsSignals reports whether a create waits for its CreationPolicy, which no later run could take over.
func awaitsSignals[C any](c *Call[C]) bool {
	if c.CreationPolicy == nil || c.pos.Operation != opCreate || c.pos.ID == "" {
		return false
	}
	signals, err := resourcepolicy.SignalsOf(c.CreationPolicy)
	return err == nil && signals.Count > 0
}

// sentAll reports whether an operation has made its last write.
func (m *machine[C]) sentAll(c *Call[C]) bool {
	pos := *c.pos
	switch pos.Phase {
	case phaseFacets:
		pos.Facet++
		return pos.facetSent && !m.pending(c, pos)
	case phaseStable:
		return !pos.repeats && !m.pending(c, pos)
	case phaseAwait:
		return !pos.repeats
	}
	return pos.Phase == phaseRead || pos.Phase == phaseGone
}

// onlyReads returns provider.Progress.OnlyReads. A stopped update must end by itself, because only its result says what it has left.
func (m *machine[C]) onlyReads(c *Call[C]) bool {
	return !c.pos.Stopped && !awaitsSignals(c) && m.sentAll(c)
}

// limit returns how long an operation may take.
func (m *machine[C]) limit(req provider.Request) time.Duration {
	return req.Limit(orElse(m.kind.Deadline, defaultDeadline))
}

func (m *machine[C]) deadline(req provider.Request, pos position) time.Time {
	return pos.Begun.Add(m.limit(req))
}

func (m *machine[C]) outstanding(c *Call[C]) provider.Outstanding {
	out := provider.Outstanding{Leaves: c.pos.leaves}
	if !c.pos.prolonged {
		out.Deadline = m.deadline(c.Request, *c.pos)
	}
	if c.pos.Operation != opCreate || m.sentAll(c) {
		return out
	}

	for i, f := range m.kind.Facets {
		if i >= c.pos.Facet && !f.AfterCreate && f.due(c, opCreate) {
			out.Unwritten = slices.AppendSeq(out.Unwritten, maps.Keys(c.Given(f.Properties...)))
		}
	}
	out.Unwritten = collections.SortUnique(out.Unwritten)
	return out
}

// annotated adds to the error that ends an operation what the operation has left behind.
func (m *machine[C]) annotated(c *Call[C], err error) error {
	failure := *m.errors.wrap(err)
	switch {
	case c.pos.Operation == opCreate:
		failure.PhysicalID = cmp.Or(c.pos.ID, failure.PhysicalID)
		if m.inconclusive(c, &failure) {
			m.keepCreated(c, &failure)
		}
	case c.pos.Phase == phaseWritable:
		failure.NoEffect = c.pos.Unsent
	case failure.Undecided && !m.inconclusive(c, &failure), failure.Kind == provider.KindNotFound:
	case c.pos.Operation == opUpdate:
		failure.Unfinished = m.leftUnfinished(c)
	case refusesSnapshot(c, &failure):
		failure.Message = strings.TrimRight(failure.Message, ". ") + ". To delete it without a final snapshot, repeat the command with --skip-final-snapshot"
	}
	return &failure
}

// leftUnfinished returns the mark of a resource whose update has failed, or nil if the resource does not have the new properties. A group
// has them before it is rolled. An alias gets them only after its canary.
func (m *machine[C]) leftUnfinished(c *Call[C]) *provider.Unfinished {
	spreading := c.pos.leaves != "" || c.pos.Stopped
	takesOver := c.Unfinished != nil && len(changed(c)) == 0
	written := c.pos.Written || c.pos.facetSent || takesOver
	if written && c.pos.Kept == nil && (spreading || m.sentAll(c)) {
		return &provider.Unfinished{Spreading: spreading}
	}
	return nil
}

// refusesSnapshot reports whether a delete may have failed because of its final snapshot. AWS takes none of a resource that has failed,
// and some of those errors name only the resource's status.
func refusesSnapshot[C any](c *Call[C], failure *provider.Error) bool {
	if c.FinalSnapshot == "" || c.pos.Phase == phaseGone || failure.Kind == provider.KindAccessDenied {
		return false
	}
	wrongStatus := c.Unfinished != nil && failure.Kind == provider.KindConflict
	return wrongStatus || strings.Contains(strings.ToLower(failure.Error()), "snapshot")
}
