package sdk

import (
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// A failed poll says nothing about the resource. This file recognizes such errors, so that the engine neither deletes a new resource nor
// starts its operation over because of one.

// inconclusive reports whether an error says nothing about a resource that the operation has written. That is true of any failed poll,
// and of an outage between the writes of a create.
func (m *machine[C]) inconclusive(c *Call[C], failure *provider.Error) bool {
	if c.pos.Operation == opDelete || failure.Kind == provider.KindNotFound {
		return false
	}

	outage := failure.Kind == provider.KindThrottled || failure.Kind == provider.KindUnavailable
	switch c.pos.Phase {
	case phaseStable, phaseAwait, phaseRead:
		return outage || rejected(failure)
	case phaseFacets:
		return (outage && c.pos.Operation == opCreate) || (c.pos.facetSent && (outage || rejected(failure)))
	}
	return false
}

// keepCreated marks the resource of a create as unfinished in the error that ends the create.
func (m *machine[C]) keepCreated(c *Call[C], failure *provider.Error) {
	failure.Unfinished = &provider.Unfinished{Partial: !m.onlyReads(c)}
	failure.Outstanding = new(m.outstanding(c))
}

// timeout returns the error of an operation that has reached its deadline. last is the error of its last step, or nil.
func (m *machine[C]) timeout(c *Call[C], last *provider.Error) error {
	failure := &provider.Error{
		Kind: provider.KindTimeout, Code: "NotStabilized", Message: fmt.Sprintf("%s was not ready in %s", c.Type, m.limit(c.Request)),
	}
	if last != nil && c.pos.Operation == opCreate && m.inconclusive(c, last) {
		failure.Message += ", and the last request has failed with " + last.Code
		m.keepCreated(c, failure)
	}
	return m.annotated(c, failure)
}
