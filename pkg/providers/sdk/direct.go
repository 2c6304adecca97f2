// Package sdk is the framework for SDK providers, which provision resources through their services' own APIs. A Kind describes one
// resource type with data and small functions. The package turns it into a provider.Provider, and supplies recovery from lost responses,
// waiting, retries, tags, error classification, property mapping and reading back. README.md shows how to write a Kind.
//
// A facet is a group of properties that has its own API call. The ownership mark, or just "the mark", identifies the operation that created
// a resource. It is usually stored in a tag, and lets the provider find the resource after a lost response.
//
// An operation is a sequence of phases. A create sends the request (phase "create"), and searches for the resource if the outcome is
// unknown ("doubt"). It waits for the resource ("stable"), and applies the facets that the request did not set ("facets"). It then waits
// again and reads the resource. An update applies the facets whose properties differ. A delete prepares the resource, deletes it, and waits
// until it is gone. Instead of sleeping, the provider returns a handle (its saved progress), from which any process can continue.
package sdk

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Identity says how the provider finds out whether a create with an unknown outcome took effect.
type Identity int

// These are the values of Identity.
const (
	// ByName is for types whose name is known before the create, because the template sets it or provider.Named generates it. Find reads the
	// resource with that name. The resource belongs to this operation if it has a tag with this operation's ID (Call.Mark). For a type
	// without tags, its properties must match the template instead.
	ByName Identity = iota
	// ByMark is for types whose ID the service generates and whose create call accepts tags. Find searches for a tag with this operation's ID
	// (Call.Mark). After a lost response, the provider keeps searching for the duration of Kind.Window before it retries the create.
	ByMark
	// ByToken is for types whose create call accepts a client token (Call.Token), so that a retry returns the same resource.
	ByToken
	// ByPut is for resource types whose create call overwrites any existing resource with the same name, as it does under CloudFormation.
	// After a lost response, the call is simply retried.
	ByPut
)

// Level is how far a resource has stabilized.
type Level int

// These are the values of Level, from least to most stable.
const (
	// NotYet means that other calls on the resource may still fail.
	NotYet Level = iota
	// Usable means that calls on the resource work. --no-wait waits for this level.
	Usable
	// Ready means that the rest of the deploy can use the resource, and that the operation can no longer fail. By default, a deploy waits
	// for this level.
	Ready
	// Settled means that the resource is stable by CloudFormation's criteria. --full-wait waits for this level.
	Settled
)

// Kind defines the SDK provider for one CloudFormation resource type. C is the AWS SDK client of the type's service, such as *sqs.Client.
type Kind[C any] struct {
	// Type is the CloudFormation type.
	Type     string
	Identity Identity
	// LookFirst is true if the service's create call returns the existing resource instead of an error when the name is already in use. The
	// provider then calls Find before the first create, to detect the conflict. LookFirst applies only if Identity is ByName.
	LookFirst bool
	// Unmarkable is true for a type that has no tags or other place to store the ID of the operation that created it (Call.Mark). Find then
	// returns the resource's properties, to be compared with the template. Somebody else's resource could have the same properties, so Find
	// is also called before the first create. Only a resource that appears after that call can belong to this operation. Unmarkable applies
	// only to ByName.
	Unmarkable bool

	// Create creates the resource and returns its physical ID (docs/maintainers/state-format.md#physical-ids). It makes one API call. Properties that
	// need another call belong in Facets.
	Create func(ctx context.Context, c *Call[C]) (id string, err error)
	// NeedsMark is true if the resource must never be created without the tag that identifies its create operation (Call.Mark). The
	// providers of related resources rely on that tag to recognize this resource when they read their own.
	NeedsMark bool
	// CreateOnly lists the top-level properties that Create sets and that this provider can't update. If AWS can update one of them in place,
	// Cloud Control makes that update, provided that it uses the same physical IDs for the type (provider.SharesID).
	CreateOnly []string
	// Implied has the values that AWS uses for create-only properties that the template omits. Adding such a property to the template with
	// that value, or removing it again, does not count as a change.
	Implied map[string]any
	// CheckUpdate rejects an update that would fail partway through. It is called before anything is changed, and sends no request.
	CheckUpdate func(c *Call[C]) error
	// Find looks for a resource that an earlier create request may have created. It searches by name, or by the tag that identifies the
	// create operation (Call.Mark). If there is no such resource, it returns a KindNotFound error or a zero Found.
	Find func(ctx context.Context, c *Call[C]) (Found, error)
	// Stable reports how far the resource has stabilized. An error means that the resource will never stabilize, and ends the operation. If
	// Stable is nil, the resource counts as fully stable as soon as the API call returns. If Call.Peek is set, the poll is read-only, and
	// neither Stable nor Gone may change anything. Stable returns ErrWait only if it has a write left to make. If Call.Unfinished is set,
	// it must check the live resource, although this operation may have changed and noted nothing.
	Stable func(ctx context.Context, c *Call[C]) (Level, error)
	// WritableAt returns the level from which an unfinished resource accepts an update, or a delete. If it is nil, that level is Settled,
	// unless the type is resourcetype.WritableWhileUnstable.
	WritableAt func(c *Call[C], deleting bool) Level
	// Facets are the groups of properties that can be updated, in the order in which they are applied.
	Facets []Facet[C]
	// Read returns the live resource identified by c.PhysicalID, or KindNotFound if it does not exist. c.Properties is empty in a drift check.
	Read func(ctx context.Context, c *Call[C]) (Live, error)
	// Prepare removes anything that would block the delete. It is optional and must be idempotent.
	Prepare func(ctx context.Context, c *Call[C]) error
	// Delete removes the resource. If it returns KindNotFound, the provider calls Gone or Read to confirm that the resource no longer exists.
	Delete func(ctx context.Context, c *Call[C]) error
	// Snapshots is true if the provider can take a final snapshot before it deletes the resource (Call.FinalSnapshot). Either Prepare or
	// Delete takes the snapshot.
	Snapshots bool
	// Gone reports whether a deletion has finished. A KindNotFound error also counts as finished. If Gone is nil, the deletion is finished
	// when Delete returns.
	Gone func(ctx context.Context, c *Call[C]) (bool, error)

	// Unhandled lists the properties that this Kind can't set, with the reason. A resource that uses any of them is created through Cloud
	// Control.
	Unhandled map[string]string
	// Window is how long to search for a resource after the response to its create was lost. 0 means 30 seconds. It applies only if Identity
	// is ByMark.
	Window time.Duration
	// Deadline is how long an operation may take. 0 means 30 minutes.
	Deadline time.Duration
}

// Facet is a group of a resource's properties that has its own API call, such as the versioning of a bucket.
type Facet[C any] struct {
	// Properties lists the top-level resource properties that belong to this group.
	Properties []string
	// Created is true if Kind.Create already sets this group's properties. Put is then called only for updates.
	Created bool
	// AfterCreate is true if Put must run after every create, even if the template sets none of this group's properties. It is for setup
	// work that no property describes.
	AfterCreate bool
	// Due reports whether a create or an update has to call Put. It is optional, and replaces the rule that follows from the fields above.
	// A facet needs it if it follows a long wait and often has nothing to send, because a stopping run keeps a wait that precedes a write.
	Due func(c *Call[C]) bool
	// Defaults has the values to apply when properties are removed from the template. Put sees them as if the template had set them. If a
	// property has no default, Put must detect the removal with Call.Removed.
	//
	// A non-empty default needs a documented source: a link in the resource type's Removals field in package resourcetype. The exception is
	// a property that keeps its value when it is removed (provider.KeptWhenRemoved). Its default is used only to roll back a failed deploy
	// that set the property for the first time.
	Defaults map[string]any
	// Put applies the values of these properties from c.Properties. It must be idempotent. If it needs several API calls with a wait after
	// each, it makes one call at a time and returns ErrAgain until no calls remain.
	Put func(ctx context.Context, c *Call[C]) error
	// Settle is true if, after Put, the provider must wait until the resource accepts calls again (Usable) before it applies the next group
	// of properties.
	Settle bool
}

// ErrAgain is returned by a Facet.Put function that has more API calls to make. The provider waits until the resource accepts calls again,
// and then calls Put again.
var ErrAgain = errors.New("the facet is to be put again")

// Found is the result of Kind.Find.
type Found struct {
	// ID is the physical ID, or "" if no resource was found.
	ID string
	// Tags are the resource's tags, including the one that identifies the operation that created it (MarkKey).
	Tags map[string]string
	// Properties is set for a type without tags, and is compared with the desired properties.
	Properties map[string]any
}

// Live is the current state of a resource in AWS, converted to CloudFormation's format.
type Live struct {
	Properties map[string]any
	// Attributes are what Fn::GetAtt reads.
	Attributes map[string]any
	// Code is the digest of a function's code.
	Code string
	// Stopped is that of provider.Snapshot.
	Stopped bool
	// unread lists the properties that the read skipped to save an API call (see Call.Asks).
	unread []string
	mark   string
}

// Call is the argument of a Kind's functions. It has the request for one resource, with defaults filled in for removed properties. It also
// has the client for the resource's account and region.
type Call[C any] struct {
	provider.Request
	Client C
	// Doubt is true if an earlier call of this operation has an unknown outcome, and may already have created the resource.
	Doubt bool
	// declared is the request as the templates have it, without the resets and the former values of an update.
	declared provider.Request
	// unmarked is true if the create is sent without the tag that identifies the operation (MarkKey). It is copied from position.Unmarked.
	unmarked bool
	pos      *position
	now      time.Time
	// skipped collects the properties that Kind.Read did not read, to save API calls. All copies of a Call share the same map. It is nil
	// except during Kind.Read.
	skipped map[string]bool
}

// Has reports whether the template sets a property.
func (c *Call[C]) Has(property string) bool { return c.Properties[property] != nil }

// Text returns a property as a string, or "" if the template does not set it.
func (c *Call[C]) Text(property string) string { return Text(c.Properties[property]) }

// Known returns the desired value of a property. If there is none, as in a delete or a read, it returns the value in the state.
func (c *Call[C]) Known(property string) any {
	if v := c.Properties[property]; v != nil {
		return v
	}
	return c.Previous[property]
}

// Changed reports whether a property differs from its value in the last create or update.
func (c *Call[C]) Changed(property string) bool {
	return !Same(c.Type, property, c.Previous[property], c.Properties[property])
}

// Removed reports whether a property was removed from the template.
func (c *Call[C]) Removed(property string) bool {
	return c.Previous[property] != nil && c.Properties[property] == nil
}

// operation returns an ID that is the same for all attempts of the operation.
func (c *Call[C]) operation() string {
	return cmp.Or(c.Operation, c.Token)
}
