package sdk

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// PolicyOn describes a type that applies one policy to several target resources, like AWS::SNS::TopicPolicy. The physical ID is built from
// the targets that were listed at creation.
type PolicyOn[C any] struct {
	Type string
	// Property names the resource property that lists the target resources, such as "Topics". What is the noun for one target in error
	// messages, such as "topic".
	Property, What string
	// FirstOnly is true if the physical ID is the first target resource. Otherwise the ID is a comma-separated list of all targets.
	FirstOnly bool
	// Errors classifies the service's own error codes.
	Errors Errors
	// Put sets the policy of a resource.
	Put func(ctx context.Context, c *Call[C], resource, policy string) error
	// Remove restores the default policy of a resource.
	Remove func(ctx context.Context, c *Call[C], resource string) error
	// Get reads the policy of a resource. It returns nil for the default policy.
	Get func(ctx context.Context, c *Call[C], resource string) (*string, error)
}

// Kind builds the SDK provider definition for the policy resource type that p describes.
func (p PolicyOn[C]) Kind() Kind[C] {
	return Kind[C]{
		Type: p.Type, Identity: ByPut,
		Create: func(ctx context.Context, c *Call[C]) (string, error) {
			on := Texts(c.Properties[p.Property])
			if len(on) == 0 {
				return "", Invalid("a policy needs a " + p.What)
			}
			if err := p.CheckTargets(ctx, c, on); err != nil {
				return "", err
			}
			id := strings.Join(on, ",")
			if p.FirstOnly {
				id = on[0]
			}
			return id, p.put(ctx, c, on[:1])
		},
		Facets: []Facet[C]{{
			Properties: []string{"PolicyDocument", p.Property},
			Put: func(ctx context.Context, c *Call[C]) error {
				on := Texts(c.Properties[p.Property])
				before := Texts(c.Previous[p.Property])
				left := Without(before, on)
				if !c.Changed("PolicyDocument") {
					on = Without(on, before)
				}
				if c.Previous == nil {
					on = on[1:] // Skip the first target, because Create has already set its policy.
				} else if err := p.CheckTargets(ctx, c, Without(on, before)); err != nil {
					return err
				}
				if err := p.put(ctx, c, on); err != nil {
					return err
				}
				return p.Errors.Unless(p.remove(ctx, c, left), provider.KindNotFound)
			},
		}},
		Read:   p.read,
		Delete: func(ctx context.Context, c *Call[C]) error { return p.remove(ctx, c, p.on(c, c.Previous[p.Property])) },
	}
}

// on returns the resources that the policy applies to, such as topic ARNs. It takes them from the given property value. If that is empty,
// it takes them from the physical ID.
func (p PolicyOn[C]) on(c *Call[C], recorded any) []string {
	if on := Texts(recorded); len(on) > 0 {
		return on
	}
	return strings.Split(c.PhysicalID, ",")
}

// CheckTargets fails if one of the new targets has a policy that is not this resource's. It precedes the first write. A policy with the
// desired or the previous document counts as its own, because an earlier attempt may have set it, or a secret may hide the previous target.
func (p PolicyOn[C]) CheckTargets(ctx context.Context, c *Call[C], targets []string) error {
	checked := p.Property + " checked"
	if !c.Guards.Targets || len(targets) == 0 || c.Noted(checked) != "" {
		return nil
	}

	// Get must recognize a default policy, whichever document the template has.
	reading := *c
	reading.Properties = nil
	reading.Previous = nil
	for _, target := range targets {
		policy, err := p.Get(ctx, &reading, target)
		if err != nil {
			return err
		}

		live := ParseDocument(policy)
		isOwn := func(of map[string]any) bool {
			return Same(c.Type, "PolicyDocument", live, Parsed(of["PolicyDocument"]))
		}
		if live != nil && !isOwn(c.Properties) && !isOwn(c.Previous) {
			return &provider.Error{
				Kind: provider.KindFailed, Code: provider.CodeForeignPolicy, NoEffect: true,
				Message: "a " + p.What + " in " + p.Property + " already has another policy, which this one would overwrite. " +
					"Add the statements to that policy where it is managed, or remove it and deploy again",
			}
		}
	}
	c.Note(checked, "yes")
	return nil
}

func (p PolicyOn[C]) put(ctx context.Context, c *Call[C], on []string) error {
	policy, err := Document(c.Properties["PolicyDocument"])
	if err != nil {
		return err
	}
	for _, resource := range on {
		if err := p.Put(ctx, c, resource, policy); err != nil {
			return err
		}
	}
	return nil
}

// remove removes the policy from all the given resources. If a resource is not found, it continues with the rest and then returns the
// NotFound error.
func (p PolicyOn[C]) remove(ctx context.Context, c *Call[C], from []string) (notFound error) {
	for _, resource := range from {
		err := p.Remove(ctx, c, resource)
		if p.Errors.Unless(err, provider.KindNotFound) != nil {
			return err
		}
		notFound = cmp.Or(notFound, err)
	}
	return notFound
}

func (p PolicyOn[C]) read(ctx context.Context, c *Call[C]) (Live, error) {
	properties := map[string]any{}
	var with []string
	for _, resource := range p.on(c, c.Known(p.Property)) {
		policy, err := p.Get(ctx, c, resource)
		if err := p.Errors.Unless(err, provider.KindNotFound); err != nil {
			return Live{}, err
		}
		if document := ParseDocument(policy); document != nil {
			properties["PolicyDocument"] = document
			with = append(with, resource)
		}
	}
	if len(with) == 0 {
		return Live{}, NotFound("policy on "+p.What, c.PhysicalID)
	}
	properties[p.Property] = Models(with)
	return Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, nil
}
