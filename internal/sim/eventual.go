package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox/eventual"
)

// These rules say how long a new resource takes to become usable by other resources, which simulates eventual consistency. Both are taken
// from package eventual. policyPropagationRule applies to references to a new policy, and uses the delay between a new IAM role and a
// Lambda function. defaultPropagationRule applies to all other references, and uses the delay between a new VPC and a subnet.
var (
	policyPropagationRule  = ruleOf("AWS::Lambda::Function", "AWS::IAM::Role")
	defaultPropagationRule = ruleOf("AWS::EC2::Subnet", "AWS::EC2::VPC")
)

func ruleOf(typ, of string) eventual.Rule {
	for _, r := range eventual.For(typ) {
		if r.Of == of {
			return r
		}
	}
	panic("there is no rule of " + typ + " about " + of)
}

// isPropagating reports whether a change to the named resource is still propagating. The change happened at the given time, and the rule r
// determines how long it takes.
func (c *cloud) isPropagating(r eventual.Rule, name string, event eventual.Event, at time.Time) bool {
	lag := r.Lag.Draw(c.w.seed, r.Service(), eventual.News{Type: r.Of, Name: name, Event: event})
	return c.w.s.time().Sub(at) < lag
}

// propagationError returns an error if props refer to a resource that is too new to be visible yet. previous holds the properties from
// before an update, and is nil for a create. References that are already in previous are not checked.
func (c *cloud) propagationError(typ string, props, previous map[string]any) *provider.Error {
	text := strings.Fields(textOf(typ, props))
	before := strings.Fields(textOf(typ, previous))
	for _, name := range slices.Sorted(maps.Keys(c.live)) {
		t := c.live[name]
		if !slices.Contains(text, t.id) || slices.Contains(before, t.id) {
			continue
		}
		rule := defaultPropagationRule
		kind := provider.KindNotFound
		if t.typ == "AWS::IAM::Policy" {
			rule = policyPropagationRule
			kind = provider.KindPropagation
		}
		if c.isPropagating(rule, t.id, eventual.Made, t.createdAt) {
			c.w.recordSituation(NewAndUnheardOf)
			return &provider.Error{Kind: kind, Code: rule.Code, Message: rule.Says(eventual.News{Name: t.id}, nil)}
		}
	}
	return nil
}

// recentlyDeletedError returns the error for a name that can't be reused yet after a delete, or nil.
func (c *cloud) recentlyDeletedError(typ, name string) *provider.Error {
	at, deleted := c.freed[typ+" "+name]
	if !deleted {
		return nil
	}
	for _, r := range eventual.For(typ) {
		if r.After[0] == eventual.Deleted && c.isPropagating(r, name, eventual.Deleted, at) {
			c.w.recordSituation(NameAtRest)
			return &provider.Error{Kind: provider.KindRecentlyDeleted, Code: r.Code, Message: r.Says(eventual.News{Name: name}, nil)}
		}
	}
	return nil
}

// consistencyError returns the eventual consistency error that currently blocks a create, or nil.
func (c *cloud) consistencyError(typ string, props map[string]any) *provider.Error {
	if name, ok := props[kindOf(typ).named].(string); ok {
		if e := c.recentlyDeletedError(typ, name); e != nil {
			return e
		}
	}
	return c.propagationError(typ, props, nil)
}

// handlerCodes maps service errors to Cloud Control's handler error codes.
var handlerCodes = map[provider.Kind]string{
	provider.KindNotFound: "NotFound", provider.KindPropagation: "InvalidRequest", provider.KindRecentlyDeleted: "InvalidRequest",
}

// failWith marks the request as failed with e and returns true. If e is nil, it does nothing and returns false.
func (r *cloudRequest) failWith(e *provider.Error) bool {
	if e != nil {
		r.code = handlerCodes[e.Kind]
		r.message = e.Message
	}
	return e != nil
}

// notYetVisible reports whether a new resource can't be read yet.
func (c *cloud) notYetVisible(t *liveResource) bool {
	lag := eventual.SeenAfter("AWS::EC2::VPC").Draw(c.w.seed, "reads", eventual.News{Type: t.typ, Name: t.id, Event: eventual.Made})
	return c.w.s.time().Sub(t.createdAt) < lag
}
