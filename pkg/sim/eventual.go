package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/eventual"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// The account is eventually consistent by the rules of package eventual. Its few types stand for all: whatever refers to a policy is
// refused as a function with a new role is, and whatever refers to something else as a subnet in a new VPC is.
var (
	forPolicies = ruleOf("AWS::Lambda::Function", "AWS::IAM::Role")
	forOthers   = ruleOf("AWS::EC2::Subnet", "AWS::EC2::VPC")
)

func ruleOf(typ, of string) eventual.Rule {
	for _, r := range eventual.For(typ) {
		if r.Of == of {
			return r
		}
	}
	panic("there is no rule of " + typ + " about " + of)
}

// refuses reports whether a rule still keeps something away that happened to a resource at a time.
func (c *cloud) refuses(r eventual.Rule, name string, event eventual.Event, at time.Time) bool {
	lag := r.Lag.Draw(c.w.seed, r.Service(), eventual.News{Type: r.Of, Name: name, Event: event})
	return c.w.s.time().Sub(at) < lag
}

// unheard is the refusal of a resource that refers to something its service has not heard of yet, nil when there is none. What it
// referred to before (previous, nil for a new one) is not looked at again.
func (c *cloud) unheard(typ string, props, previous map[string]any) *provider.Error {
	text, before := strings.Fields(textOf(typ, props)), strings.Fields(textOf(typ, previous))
	for _, name := range slices.Sorted(maps.Keys(c.live)) {
		t := c.live[name]
		if !slices.Contains(text, t.id) || slices.Contains(before, t.id) {
			continue
		}
		rule, kind := forOthers, provider.KindNotFound
		if t.typ == "AWS::IAM::Policy" {
			rule, kind = forPolicies, provider.KindPropagation
		}
		if c.refuses(rule, t.id, eventual.Made, t.made) {
			c.w.meet(NewAndUnheardOf)
			return &provider.Error{Kind: kind, Code: rule.Code, Message: rule.Says(eventual.News{Name: t.id}, nil)}
		}
	}
	return nil
}

// resting is the refusal of a name that was free a moment ago, nil when it is.
func (c *cloud) resting(typ, name string) *provider.Error {
	at, deleted := c.freed[typ+" "+name]
	if !deleted {
		return nil
	}
	for _, r := range eventual.For(typ) {
		if r.After[0] == eventual.Deleted && c.refuses(r, name, eventual.Deleted, at) {
			c.w.meet(NameAtRest)
			return &provider.Error{Kind: provider.KindRecentlyDeleted, Code: r.Code, Message: r.Says(eventual.News{Name: name}, nil)}
		}
	}
	return nil
}

// refused is what keeps a new resource from being made for a while, nil when nothing does.
func (c *cloud) refused(typ string, props map[string]any) *provider.Error {
	if name, ok := props[kindOf(typ).named].(string); ok {
		if e := c.resting(typ, name); e != nil {
			return e
		}
	}
	return c.unheard(typ, props, nil)
}

// handlerCodes are how Cloud Control tells of a refusal of its services.
var handlerCodes = map[provider.Kind]string{
	provider.KindNotFound: "NotFound", provider.KindPropagation: "InvalidRequest", provider.KindRecentlyDeleted: "InvalidRequest",
}

// refusedBy makes a request fail with a refusal, if there is one.
func (r *request) refusedBy(e *provider.Error) bool {
	if e != nil {
		r.code, r.message = handlerCodes[e.Kind], e.Message
	}
	return e != nil
}

// unseen reports whether a new resource can't be read yet.
func (c *cloud) unseen(t *thing) bool {
	lag := eventual.SeenAfter("AWS::EC2::VPC").Draw(c.w.seed, "reads", eventual.News{Type: t.typ, Name: t.id, Event: eventual.Made})
	return c.w.s.time().Sub(t.made) < lag
}
