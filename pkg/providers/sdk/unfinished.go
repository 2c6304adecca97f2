package sdk

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// This file has the phases with which the update or the delete of an unfinished resource begins.

// begin runs an update or a delete from its start.
func (m *machine[C]) begin(ctx context.Context, req provider.Request, pos position) (provider.Progress, error) {
	pos.Phase = m.firstWrite(req, pos)
	if req.Unfinished != nil {
		c := m.call(req, &pos)
		writes := pos.Phase != phaseFacets || m.pending(c, pos)
		if writes && m.writableAt(c) > NotYet {
			pos.Phase = phaseWritable
			pos.Unsent = !req.Repeat // Each later slice of the wait has Repeat.
		}
	}
	return m.run(ctx, req, pos)
}

// firstWrite returns the phase in which an update or a delete makes its first write.
func (m *machine[C]) firstWrite(req provider.Request, pos position) string {
	cutOff := req.Unfinished != nil && req.Unfinished.Create && req.Unfinished.Partial
	switch {
	case pos.Operation == opDelete && m.kind.Prepare != nil:
		return phasePrepare
	case pos.Operation == opDelete:
		return phaseDelete
	case cutOff && slices.ContainsFunc(m.kind.Facets, func(f Facet[C]) bool { return f.AfterCreate }):
		return phaseSetup
	}
	return phaseFacets
}

// writableAt returns the level that an unfinished resource needs for the operation's first write. Usable is not enough in general: a
// database has that level while it rejects every modification.
func (m *machine[C]) writableAt(c *Call[C]) Level {
	switch {
	case m.kind.Stable == nil, resourcetype.WritableWhileUnstable(m.kind.Type):
		return NotYet
	case m.kind.WritableAt != nil:
		return m.kind.WritableAt(c, c.pos.Operation == opDelete)
	}
	return Settled
}

// awaitWritable waits until an unfinished resource accepts writes. The write is also tried if the resource has failed, is gone, can't be
// read or has used up the time, because nothing else could free the stack of it.
func (m *machine[C]) awaitWritable(ctx context.Context, c *Call[C], pos *position) (time.Duration, error) {
	// Check the resource as a Read does, so that the new properties and the notes of this operation play no part.
	req := c.Request
	req.Properties = nil
	req.Wait = provider.WaitFull
	req.Peek = true
	check := position{ID: pos.ID}
	level, err := m.level(ctx, m.call(req, &check))
	if awscall.Temporary(err) || awscall.Unanswered(err) {
		return 0, err
	}
	if check.prolonged {
		c.Prolong()
	}

	busy := err == nil && level < m.writableAt(c)
	if busy && c.now.Add(time.Minute).Before(m.deadline(c.Request, *pos)) {
		c.Waiting(texts.JoinNonEmpty(": ", provider.BusyReason, check.waiting))
		return m.nextPoll(c.Request, pos), nil
	}

	c.Prolong()
	pos.Unsent = false
	pos.Phase = m.firstWrite(c.Request, *pos)
	if pos.Tries > 0 {
		// The saved progress says that nothing has been sent. A short wait makes the engine save the new one before the write.
		return time.Millisecond, nil
	}
	return 0, nil
}

// setUp makes the writes of a create that no property describes. The engine has the other missing writes as unsettled properties.
func (m *machine[C]) setUp(ctx context.Context, c *Call[C], pos *position) error {
	for _, f := range m.kind.Facets {
		if !f.AfterCreate {
			continue
		}
		if err := f.Put(ctx, c); err != nil {
			return err
		}
		pos.Written = true
	}
	pos.Phase = phaseFacets
	return nil
}

// NeverStable reports whether the resource has not been stable yet, because this operation creates it or its create is unfinished.
func (c *Call[C]) NeverStable() bool {
	return c.Creating() || (c.Unfinished != nil && c.Unfinished.Create)
}
