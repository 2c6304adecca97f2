package lastresort

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// maxReads is the maximum number of attempts to read a resource that is not readable yet.
const maxReads = 5

// maxStaleReads is how often the read after a revert is repeated while it has values of the failed deploy. That takes about a minute.
const maxStaleReads = 20

// readResult is the last step of a create or an update. It reads the CloudFormation stack's outputs, which have every value that the user's
// template needs. It also reads the resource itself. If that read fails, the operation still succeeds, but drift detection has no recorded
// values to compare with.
func (o *operation) readResult(ctx context.Context) error {
	if o.stack == nil || o.stack.Outputs[refOutput] == "" {
		return failure("NoOutputs", "the stack %s has lost its outputs: its events name the resource", cfn.Name(o.Stack))
	}
	ref := o.stack.Outputs[refOutput]
	if err := o.checkResource(); err != nil {
		return err
	}
	id, live, err := o.find(ctx, ref)
	if (provider.Retryable(err) || provider.IsNotFound(err)) && o.Polls < maxReads {
		return nil
	}
	var unrestored []string
	if o.req.Undoing {
		unrestored = readback.Unrestored(o.req, nil, live.Properties)
	}
	if len(unrestored) > 0 && o.Polls < maxStaleReads && !o.req.Stop {
		return nil
	}

	attributes := object{}
	maps.Copy(attributes, live.Attributes)
	for _, name := range o.outputs() {
		if jsonvalue.Attribute(attributes, name) == nil {
			attributes[name] = o.attribute(name)
		}
	}
	if err != nil && o.req.OwnStack.Temporary { // No stack can supply the other attributes later.
		attributes = collections.Merge(o.req.Attributes, attributes)
	}
	o.result = provider.Progress{
		Done: true, PhysicalID: id, Attributes: attributes, Observed: live.Properties, Unread: live.Unread,
		OwnStack: &provider.OwnStack{ID: o.stack.ID, Ref: ref}, NotInForce: readback.NotRestored(unrestored),
	}
	return nil
}

// find reads the resource through the provider that normally handles its resource type, and returns the physical ID that this provider
// uses. The ref argument is CloudFormation's Ref value, which is not always that ID, so find may try several candidate IDs. If no read
// succeeds, it returns the most likely candidate.
func (o *operation) find(ctx context.Context, ref string) (id string, live provider.Snapshot, err error) {
	ids := []string{cmp.Or(o.req.PhysicalID, ref)}
	if o.req.PhysicalID == "" && o.req.OwnStack.Reader != nil {
		described := physical.Described{Type: o.req.Schema(), Account: o.req.Account, Region: o.req.Region, Properties: o.req.Properties}
		ids = append(described.Guesses(cmp.Or(described.Derived(), ref), o.req.OwnStack.Route), ref)
	}
	read := o.req
	read.Previous = o.req.Properties
	for _, read.PhysicalID = range slices.Compact(ids) {
		live, err = Provider{}.Read(ctx, read)
		if err == nil {
			return cmp.Or(o.req.PhysicalID, live.PhysicalID, read.PhysicalID), live, nil
		}
	}
	return ids[0], provider.Snapshot{}, err
}

// attribute returns the value of an attribute from the stack's outputs.
func (o *operation) attribute(name string) any {
	text := o.stack.Outputs[outputName(name)]
	switch {
	case o.echoesSecret(name):
		// The attribute has the same name as a property that contains a secret, so return the property's value. Slipway redacts it later.
		return jsonvalue.Attribute(o.req.Properties, name)
	case !o.isList(name):
		return text
	case text == "":
		return []any{}
	}
	var items []any
	for item := range strings.SplitSeq(text, separator) {
		items = append(items, item)
	}
	return items
}
