package cloudcontrol

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/readback"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/resets"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const (
	// maxPatches limits how many different JSON Patch documents one attempt to update a resource may send to Cloud Control.
	maxPatches = 5
	// busyDelay is the delay before a patch is sent again, if Cloud Control is still applying an earlier patch of the same attempt.
	busyDelay = 10 * time.Second
)

// Update implements provider.Provider. It reads the resource first, because Cloud Control applies the patch to the live model. If there
// is nothing to send, that read is the only call.
func (p *Provider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	live, err := p.readBack(ctx, req, req.PhysicalID)
	if transient(err) {
		return provider.Progress{}, err
	}
	keeping, unclear := req.KeepingLinks(ctx, live.Observed)
	previous, desired := modelsOf(keeping, live.Observed)
	patch := Patch(req.Schema(), previous, desired, live.Observed)
	switch {
	case len(patch) > 0:
		return p.sendPatch(ctx, req, append(patch, redeclared(req, previous, desired, live.Observed, patch)...), unclear)
	case provider.IsNotFound(err):
		return provider.Progress{}, err
	case err != nil:
		return resultWithoutRead(req, req.PhysicalID, attributesAfterUpdate(req), err)
	}
	live.NotInForce = provider.UnclearItems(unclear).And(notReverted(req))
	if req.Undoing {
		live.NotInForce = live.NotInForce.And(readback.NotRestored(unrestored(keeping, live.Observed)))
	}
	if req.Unfinished != nil && req.Unfinished.Partial {
		return p.afterEarlier(ctx, req, live)
	}
	return live, nil
}

// afterEarlier ends an update that has nothing to send, because a request which a forced unlock has given up has written the same values.
// A read may show them long before that request ends, so the request's result is the result of the update.
func (p *Provider) afterEarlier(ctx context.Context, req provider.Request, live provider.Progress) (provider.Progress, error) {
	token := req.Unfinished.Request
	if token == "" {
		live.Warning = "an earlier request for " + req.LogicalID + " may still be running, and its token is not known"
		return live, nil
	}

	out, err := p.Client(req.Account, req.Region).GetResourceRequestStatus(ctx, &cloudcontrol.GetResourceRequestStatusInput{RequestToken: &token})
	switch {
	case awscall.Code(err) == "RequestTokenNotFoundException": // Cloud Control forgets a request after seven days.
		return live, nil
	case err != nil:
		return provider.Progress{}, wrap(err)
	case out.ProgressEvent == nil:
		return provider.Progress{}, errNoProgressEvent()
	}

	switch status := out.ProgressEvent.OperationStatus; {
	case status == types.OperationStatusSuccess:
		return live, nil
	case status != types.OperationStatusFailed && status != types.OperationStatusCancelComplete:
		return awaitEarlier(req, types.OperationUpdate)
	case req.Undoing: // The resource has the values to return to, whatever has become of the request.
		return live, nil
	}
	return provider.Progress{}, &provider.Error{
		Kind: provider.KindFailed, Code: cmp.Or(string(out.ProgressEvent.ErrorCode), "Cancelled"), RequestID: token,
		Message:    texts.JoinNonEmpty(": ", "the request of an earlier run has failed", aws.ToString(out.ProgressEvent.StatusMessage)),
		Unfinished: &provider.Unfinished{}, // The new mark lacks the token, so that the failure is reported once.
	}
}

// modelsOf returns the previous and the desired properties of an update. In a rollback, both lack the properties that AWS can't revert, so
// those keep their live values. live is nil if the resource can't be read.
func modelsOf(req provider.Request, live map[string]any) (previous, desired map[string]any) {
	req = resets.Apply(req, live)
	t := req.Schema()
	previous = desiredModel(t, req.Previous)
	desired = desiredModel(t, req.Properties)

	kept := irreversible(req, previous, desired, live)
	if len(kept) == 0 {
		return previous, desired
	}
	return collections.Omit(previous, kept...), collections.Omit(desired, kept...)
}

// irreversible returns the properties that AWS can't revert, if the update is a rollback.
func irreversible(req provider.Request, previous, desired, live map[string]any) []string {
	rule := resourcetype.HandlersOf(req.Type).Irreversible
	if !req.Undoing || rule == nil {
		return nil
	}
	return rule(resourcetype.Edit{Type: req.Type, Before: previous, After: desired}, live)
}

// sendPatch starts the update request. It also handles a retry after a lost response. In that case the first patch may already have changed
// the live model, so the retry computes a different patch. Cloud Control rejects a different patch with the same client token. Both patches
// lead to the same properties, so sendPatch sends the second one with a new token, once the first request has finished.
func (p *Provider) sendPatch(ctx context.Context, req provider.Request, patch []PatchOperation, unclear []string) (provider.Progress, error) {
	document, err := encode(patch)
	if err != nil {
		return provider.Progress{}, invalid("the patch of %s can't be written as JSON", req.LogicalID, err)
	}
	token := req.Token
	for n := 1; ; n++ {
		out, err := p.Client(req.Account, req.Region).UpdateResource(ctx, &cloudcontrol.UpdateResourceInput{
			TypeName:      aws.String(req.Type),
			Identifier:    aws.String(req.PhysicalID),
			PatchDocument: aws.String(document),
			ClientToken:   aws.String(token),
		})
		repeat := req.Repeat || n > 1
		if err == nil {
			return p.progress(ctx, req, out.ProgressEvent, handle{Repeat: repeat, Unclear: unclear})
		}
		failure, _ := errors.AsType[*provider.Error](wrap(err))
		switch {
		case failure.Kind == provider.KindTokenConflict && n < maxPatches:
			token = req.Token + "-" + strconv.Itoa(n+1)
		case failure.Kind == provider.KindConflict && n > 1:
			return unfinished(req, handle{Operation: string(types.OperationUpdate), Unsent: true, Identifier: req.PhysicalID}, busyDelay)
		case blockedByEarlier(req, err):
			return awaitEarlier(req, types.OperationUpdate)
		default:
			failure.NoEffect = !repeat && !failure.Undecided // This request changed nothing, because Cloud Control has not started the update handler.
			return p.failedUpdate(ctx, req, failure)
		}
	}
}

// failedUpdate ends an update that AWS has rejected. The rejected update may be a rollback, because a resource type's handler that rejected
// a change often rejects the reverse change too. A rejected rollback counts as a success if the live resource has none of the changes that
// it was to revert.
func (p *Provider) failedUpdate(ctx context.Context, req provider.Request, failure *provider.Error) (provider.Progress, error) {
	// A NotUpdatable error (KindImmutable) means that the update had no effect. The resource type's handler returns that error before it
	// changes anything, and every earlier attempt would have failed in the same way.
	failure.NoEffect = failure.NoEffect || failure.Kind == provider.KindImmutable
	if !req.Undoing || provider.Retryable(failure) || failure.Kind == provider.KindTimeout {
		return provider.Progress{}, failure
	}
	live, err := p.readBack(ctx, req, req.PhysicalID)
	keeping, _ := req.KeepingLinks(ctx, live.Observed)
	previous, desired := modelsOf(keeping, live.Observed)
	if err != nil || !reverted(req.Schema(), nil, previous, desired, live.Observed) {
		return provider.Progress{}, failure
	}
	return live, nil
}

// reverted reports whether the live value at a path is already what a rollback would make it. The rollback changes the value "from" to the
// value "to". Wherever those two differ, the live value must equal "to". The result is false for a write-only value, which can't be
// checked.
func reverted(t *schema.Type, at []string, from, to, live any) bool {
	previous, wasObject := from.(map[string]any)
	desired, isObject := to.(map[string]any)
	switch {
	case jsonvalue.Equal(from, to):
		return true
	case wasObject && (isObject || to == nil) && len(previous)+len(desired) > 0:
		current, _ := live.(map[string]any)
		return !slices.ContainsFunc(collections.UnionKeys(previous, desired), func(key string) bool {
			return !reverted(t, livemodel.Below(at, key), previous[key], desired[key], current[key])
		})
	case contains(from, at, t.IsWriteOnly), contains(to, at, t.IsWriteOnly):
		return false
	case len(at) == 1 && at[0] == t.TagProperty && len(tagsByKey(from)) > 0:
		return reverted(t, at, tagsByKey(from), tagsByKey(to), tagsByKey(live))
	}
	return jsonvalue.Equal(to, live)
}

// notReverted returns the write-only properties that the update has added and that its rollback can't remove, or nil.
func notReverted(req provider.Request) *provider.NotInForce {
	if !req.Undoing {
		return nil
	}
	kept := livemodel.Kept(req.Schema(), req.Previous, req.Properties)
	if len(kept) == 0 {
		return nil
	}

	properties := collections.Map(kept, func(path string) string { return strings.Split(path, ".")[0] })
	return &provider.NotInForce{
		Properties: collections.SortUnique(properties),
		Reason:     "it may keep its new " + strings.Join(kept, ", ") + ", because Cloud Control can't remove a write-only property",
	}
}
