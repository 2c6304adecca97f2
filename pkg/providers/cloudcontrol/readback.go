package cloudcontrol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// maxReads is the maximum number of attempts to read a resource after its request has finished. The attempts take about two minutes in
// total, after which the resource is considered unreadable.
const maxReads = 10

// maxStaleReads is how often a read is repeated that still has the values from before an update. The delays add up to one minute.
const maxStaleReads = 7

// readDelay returns the delay before the next read. The delay grows from one second to sixteen.
func readDelay(reads int) time.Duration { return time.Second << min(reads, 4) }

// readBack reads a resource, and returns it as the result of an operation.
func (p *Provider) readBack(ctx context.Context, req provider.Request, id string) (provider.Progress, error) {
	req.PhysicalID = id
	found, err := p.Read(ctx, req)
	if err != nil {
		return provider.Progress{}, fmt.Errorf("reading %s: %w", req.LogicalID, err)
	}
	return provider.Progress{Done: true, PhysicalID: id, Attributes: found.Attributes, Observed: found.Properties}, nil
}

// transient reports whether a failed read is worth retrying. Each retry delays the create or update that follows the read. The result is
// false if the read handler crashed, because a handler that crashes once tends to crash every time.
func transient(err error) bool {
	return provider.IsUndecided(err) && codeOf(err) != "HandlerInternalFailureException"
}

// codeOf returns AWS's error code, or awscall.NoResponse if AWS has not responded.
func codeOf(err error) string {
	if failure, ok := errors.AsType[*provider.Error](err); ok {
		return failure.Code
	}
	return ""
}

// finish reads the resource after a successful request, because the model in the progress event often has only the identifier. It retries
// reads that fail because of throttling or eventual consistency. If the read after a create still fails, the error includes the resource's
// ID, because the resource was created.
func (p *Provider) finish(ctx context.Context, req provider.Request, ev *types.ProgressEvent, h handle) (provider.Progress, error) {
	done, err := p.readBack(ctx, req, h.Identifier)
	switch updated := ev.Operation == types.OperationUpdate; {
	case err == nil && updated:
		return verified(req, h, done)
	case err == nil, ctx.Err() != nil:
		return done, err
	case h.Reads < maxReads && (provider.Retryable(err) || provider.IsNotFound(err)):
		h.Reads++
		return unfinished(req, h, readDelay(h.Reads-1))
	case updated && provider.IsNotFound(err):
		// The resource was readable before the update, so NotFound means that it has been deleted since.
		return done, err
	case updated:
		return resultWithoutRead(req, h.Identifier, attributesAfterUpdate(req), err)
	case provider.IsNotFound(err) && h.Repeat:
		// Keep the NotFound error. For a reused client token, Cloud Control reports that the original request succeeded, even if the
		// resource has since been deleted.
	default:
		done, err = resultWithoutRead(req, h.Identifier, attributesOfEvent(req.Schema(), ev), err)
	}
	if failure, ok := errors.AsType[*provider.Error](err); ok {
		if h.Name != nameTaken {
			failure.PhysicalID = h.Identifier
		}
		if !provider.IsNotFound(err) { // The failed read says nothing about the new resource.
			failure.Unfinished = &provider.Unfinished{}
		}
	}
	return done, err
}

// verified checks the read after an update, because a handler can report a success and change nothing
// (https://github.com/go-to-k/cdkd/blob/b7866473/src/provisioning/cloud-control/unapplied-update.ts). While a changed property still has its
// previous value, the resource is read again. The read may only be late, so the update does not fail.
func verified(req provider.Request, h handle, done provider.Progress) (provider.Progress, error) {
	stale := collections.SortUnique(slices.Concat(readback.Unchanged(req, done.Observed), readback.Untagged(req, done.Observed)))
	if req.Undoing {
		stale = unrestored(req, done.Observed)
	}
	if len(stale) > 0 && h.StaleReads < maxStaleReads && !req.Stop {
		h.StaleReads++
		progress, err := unfinished(req, h, readDelay(h.StaleReads-1))
		progress.Waiting = "a read still returns the previous value of " + strings.Join(stale, ", ")
		return progress, err
	}
	if req.Undoing {
		done.NotInForce = readback.NotRestored(stale).And(notReverted(req))
		return done, nil
	}
	if len(stale) > 0 {
		done.NotInForce = &provider.NotInForce{
			Properties: stale, Reason: "Cloud Control has reported a success, but a read still returns the previous value",
			Next: "Deploy again, in case that read was late. If the value stays, deploy with --cloudformation " + req.Type + ", or revert the change.",
		}
	}

	// The handler decides what any other removal does, as it does for CloudFormation.
	kept := slices.DeleteFunc(readback.Unremoved(req, nil, done.Observed), func(name string) bool { return slices.Contains(stale, name) })
	if len(kept) > 0 {
		done.Warning = readback.Warning(kept)
	}
	return done, nil
}

// unrestored returns the properties that still have the values which a rollback reverts, except those that AWS can't revert.
func unrestored(req provider.Request, live map[string]any) []string {
	kept := irreversible(req, req.Previous, req.Properties, live)
	return slices.DeleteFunc(readback.Unrestored(req, nil, live), func(name string) bool { return slices.Contains(kept, name) })
}

// resultWithoutRead builds the result of an operation whose resource can't be read. The result has no live properties for later drift
// checks, and has only the attributes that are known without a read. If the template needs any other attribute, the function returns an
// error.
func resultWithoutRead(req provider.Request, id string, attributes map[string]any, cause error) (provider.Progress, error) {
	home := partition.Of(req.Region)
	scope := &intrinsic.Scope{Pseudo: intrinsic.Pseudo{AccountID: req.Account, Region: req.Region, Partition: home.Name, URLSuffix: home.URLSuffix}}
	resource := intrinsic.Resource{Type: req.Type, PhysicalID: id, Properties: req.Properties, Attributes: attributes}
	code := cmp.Or(codeOf(cause), string(provider.KindOf(cause)))
	for _, name := range req.WantAttributes {
		// Fail if a requested attribute is unknown. In a rollback, do so only for the attributes that the schema defines. A rollback
		// requests everything that the state stores as an attribute, and that includes the resource's ordinary properties.
		if _, known := intrinsic.Attribute(scope, resource, name); !known && (!req.Undoing || req.Schema().Attributes[name] != nil) {
			return provider.Progress{}, &provider.Error{
				Kind: provider.KindOf(cause), Code: code, Err: cause, Undecided: transient(cause),
				Message: fmt.Sprintf("the request has succeeded, but the template needs the attribute %s, which can't be read: %v", name, cause),
			}
		}
	}
	// The warning leaves out AWS's error message. That message could contain a secret, and warnings are not redacted.
	warning := fmt.Sprintf("Cloud Control could not read %s (%s), so it has no drift baseline and may lack attributes", req.LogicalID, code)
	return provider.Progress{Done: true, PhysicalID: id, Attributes: attributes, Warning: warning, NotInForce: notReverted(req)}, nil
}

// attributesOfEvent extracts the resource's attributes from the progress event of a successful create.
func attributesOfEvent(t *schema.Type, ev *types.ProgressEvent) map[string]any {
	model, _ := decode(aws.ToString(ev.ResourceModel)) // Ignore the error, because most events have no model.
	readable, _ := livemodel.Without(model, nil, t.IsWriteOnly).(map[string]any)
	attributes := collections.Merge(readable)
	if parts := strings.SplitN(aws.ToString(ev.Identifier), "|", len(t.PrimaryIdentifier)); len(parts) == len(t.PrimaryIdentifier) {
		for i, path := range t.PrimaryIdentifier {
			attributes[strings.ReplaceAll(path, "/", ".")] = parts[i]
		}
	}
	return attributes
}

// attributesAfterUpdate returns those Fn::GetAtt attributes from the resource's state that the update can't have changed.
func attributesAfterUpdate(req provider.Request) map[string]any {
	changed := func(name string) bool {
		return name == "*" || !jsonvalue.Equal(req.Previous[name], req.Properties[name])
	}
	t := req.Schema()
	kept, _ := livemodel.Without(req.Attributes, nil, func(path []string) bool {
		return len(path) > 0 && (changed(path[0]) || slices.ContainsFunc(t.AttributeFollows(strings.Join(path, ".")), changed))
	}).(map[string]any)
	return collections.Merge(kept)
}
