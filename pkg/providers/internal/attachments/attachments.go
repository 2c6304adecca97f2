// Package attachments provisions the types that only attach existing things to a parent: certificates to a listener, users to a group,
// route tables to a gateway.
//
// An attachment has no tags, and the services return no error for a duplicate. Every operation therefore lists the attachments first, and
// fails if an attachment that it would add already exists, unless the app declares it elsewhere. Otherwise a later delete would remove an
// attachment that somebody else relies on. CloudFormation, in contrast, accepts the duplicate.
package attachments

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// ErrStays is returned by Detach if the service will not remove the attachment. The provider then treats the item as detached.
var ErrStays = errors.New("the service keeps the attachment")

// checked is the key under which an update remembers, between polls, that it has checked that none of its new attachments existed before
// (see Call.Note).
const checked = "checked"

// Set describes a resource type that only attaches existing items to a parent. For example, AWS::IAM::UserToGroupAddition attaches users to
// a group. C is the AWS SDK client of the type's service.
type Set[C any] struct {
	Type string
	// Parent is the property that identifies the resource to which the items are attached.
	Parent string
	// FixedParent is true if changing the parent replaces the resource.
	FixedParent bool
	// Items names the resource property that lists the items to attach, such as "Users". If the items are objects, Field names the field
	// that identifies each one.
	Items, Field string
	// IgnoreCase is true if the service compares names case-insensitively.
	IgnoreCase bool
	// Errors are the service's error codes.
	Errors sdk.Errors
	// ID returns the physical ID of a new resource.
	ID func(c *sdk.Call[C]) string
	// List returns the items that are attached to a parent. It may limit the result to those in the items argument.
	List func(ctx context.Context, c *sdk.Call[C], parent string, items []string) ([]string, error)
	// Attach attaches one item to a parent, and Detach removes it again. Both must be idempotent.
	Attach, Detach func(ctx context.Context, c *sdk.Call[C], parent, item string) error
}

// link is one item that is attached to one parent, such as a user in a group.
type link struct{ parent, item string }

// GeneratedID returns a physical ID for a resource that has no ID in its service. The ID is the same for all attempts of one create, and
// different for a replacement.
func GeneratedID[C any](c *sdk.Call[C]) string {
	return c.Stack + "-" + c.LogicalID + "-" + c.Mark()[:12]
}

// Exists returns the error for an attempt to add an attachment that already exists. The operation has changed nothing.
func Exists(what string) error {
	return &provider.Error{
		Kind: provider.KindAlreadyExists, Code: "AlreadyExists", NoEffect: true,
		Message: what + ", and this resource did not create it: remove it from the template, or from where it was created",
	}
}

// Kind builds the SDK provider definition for the resource type that s describes.
func (s Set[C]) Kind() sdk.Kind[C] {
	k := sdk.Kind[C]{
		Type: s.Type, Identity: sdk.ByName, LookFirst: true, Unmarkable: true, Deadline: 10 * time.Minute,
		Create: s.create, Find: s.find, Read: s.read,
		Delete: func(ctx context.Context, c *sdk.Call[C]) error {
			return s.converge(ctx, c, nil, s.links(c.Previous))
		},
	}
	mutable := []string{s.Items, s.Parent}
	if s.FixedParent {
		mutable = []string{s.Items}
		k.CreateOnly = []string{s.Parent}
	}
	k.Facets = []sdk.Facet[C]{{Properties: mutable, AfterCreate: true, Put: s.put}}
	return k
}

// create attaches only the first item, and a later step attaches the rest. If one of those fails, the resource already has a physical ID,
// so a delete can clean it up.
func (s Set[C]) create(ctx context.Context, c *sdk.Call[C]) (string, error) {
	if links := s.links(c.Properties); len(links) > 0 {
		return s.ID(c), s.Attach(ctx, c, links[0].parent, links[0].item)
	}
	return s.ID(c), nil
}

func (s Set[C]) find(ctx context.Context, c *sdk.Call[C]) (sdk.Found, error) {
	live, err := s.attached(ctx, c, s.unjoined(c, s.links(c.Properties)))
	switch {
	case err != nil || len(live) == 0:
		return sdk.Found{}, err
	case !c.Doubt:
		return sdk.Found{}, exists(live[0])
	}
	// Return no properties, so that the resource is accepted without being compared with the template. An interrupted create may have
	// attached only some of the items.
	return sdk.Found{ID: s.ID(c), Properties: map[string]any{}}, nil
}

// unjoined returns those of the links that no other resource of the app has attached.
func (s Set[C]) unjoined(c *sdk.Call[C], links []link) []link {
	var joined []link
	for _, item := range c.Joined {
		joined = append(joined, link{c.Text(s.Parent), item})
	}
	return s.without(links, joined)
}

func exists(l link) error {
	return Exists(fmt.Sprintf("%s is already attached to %s", l.item, l.parent))
}

func (s Set[C]) put(ctx context.Context, c *sdk.Call[C]) error {
	before := s.links(c.Previous)
	after := s.links(c.Properties)
	add := s.without(after, before)
	drop := s.without(before, after)
	cutOff := c.Unfinished != nil && c.Unfinished.Partial
	if !c.Creating() && !cutOff && !c.Repeat && !c.Undoing && c.Noted(checked) == "" && len(add) > 0 {
		live, err := s.attached(ctx, c, slices.Concat(add, drop))
		if err != nil {
			return err
		}
		// "taken" lists the new attachments that exist already. That is an error, unless an earlier attempt has completed this update. An
		// update removes the old attachments last, so it is complete if all old attachments are gone and all new ones exist.
		taken := s.without(live, drop)
		made := len(drop) > 0 && len(taken) == len(live) && len(taken) == len(add)
		if foreign := s.unjoined(c, taken); len(foreign) > 0 && !made {
			return exists(foreign[0])
		}
		c.Note(checked, "yes")
	}
	return s.converge(ctx, c, add, drop)
}

// converge adds the new attachments, removes the old ones, and waits until the service's listing shows both changes.
func (s Set[C]) converge(ctx context.Context, c *sdk.Call[C], add, drop []link) error {
	for written := false; ; written = true {
		live, err := s.attached(ctx, c, slices.Concat(add, drop))
		if err != nil {
			return err
		}
		missing := s.without(add, live)
		left := s.without(live, add)
		switch {
		case len(missing)+len(left) == 0:
			return nil
		case written:
			return sdk.ErrWait
		}
		for _, l := range missing {
			if err := s.Attach(ctx, c, l.parent, l.item); err != nil {
				return err
			}
		}
		for _, l := range left {
			err := s.Detach(ctx, c, l.parent, l.item)
			if errors.Is(err, ErrStays) {
				drop = s.without(drop, []link{l})
			} else if s.Errors.Unless(err, provider.KindNotFound) != nil {
				return err
			}
		}
	}
}

// read returns the items that the resource declares and that are currently attached. Any other item on the parent belongs to somebody
// else.
func (s Set[C]) read(ctx context.Context, c *sdk.Call[C]) (sdk.Live, error) {
	known := map[string]any{s.Parent: c.Known(s.Parent), s.Items: c.Known(s.Items)}
	if known[s.Parent] == nil {
		return sdk.Live{}, sdk.Invalid(fmt.Sprintf("%s can't be read without %s and %s", s.Type, s.Parent, s.Items))
	}
	links := s.links(known)
	live, err := s.attached(ctx, c, links)
	if err != nil {
		return sdk.Live{}, err
	}
	if len(live) == 0 && len(links) > 0 {
		return sdk.Live{}, sdk.NotFound("attachment", c.PhysicalID)
	}
	items := make([]any, len(live))
	for i, l := range live {
		items[i] = l.item
		if s.Field != "" {
			items[i] = map[string]any{s.Field: l.item}
		}
	}
	known[s.Items] = items
	return sdk.Live{Properties: known, Attributes: map[string]any{"Id": c.PhysicalID}}, nil
}

// attached returns those of the given attachments that exist in AWS. A deleted parent has no attachments.
func (s Set[C]) attached(ctx context.Context, c *sdk.Call[C], links []link) ([]link, error) {
	var parents []string
	items := map[string][]string{}
	for _, l := range links {
		if items[l.parent] == nil {
			parents = append(parents, l.parent)
		}
		items[l.parent] = append(items[l.parent], l.item)
	}
	var live []link
	for _, parent := range parents {
		listed, err := s.List(ctx, c, parent, items[parent])
		if s.Errors.Unless(err, provider.KindNotFound) != nil {
			return nil, err
		}
		for _, item := range listed {
			live = append(live, link{parent, item})
		}
	}
	return s.without(links, s.without(links, live)), nil
}

// links returns the attachments that the properties declare, in the order listed.
func (s Set[C]) links(properties map[string]any) (links []link) {
	items := properties[s.Items]
	if s.Field != "" {
		items = sdk.Dig(items, "*/"+s.Field)
	}
	for _, item := range sdk.Texts(items) {
		links = append(links, link{sdk.Text(properties[s.Parent]), item})
	}
	return links
}

func (s Set[C]) without(links, others []link) []link {
	return slices.DeleteFunc(slices.Clone(links), func(l link) bool {
		return slices.ContainsFunc(others, func(o link) bool {
			return l == o || s.IgnoreCase && strings.EqualFold(l.parent, o.parent) && strings.EqualFold(l.item, o.item)
		})
	})
}
