package secrets

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// previous returns the previous properties of a request, with the values that their references had when they were sent. A reference whose
// value is unknown stays a placeholder. It then differs from the desired value, so an update sends that property again.
//
// declared has the desired properties with their references, and req has them resolved.
func (r *references) previous(ctx context.Context, req provider.Request, declared map[string]any) (map[string]any, error) {
	desiredNames := maps.Clone(r.named)
	out := req.Previous

	var failure error
	eachReference(req.Previous, func(at jsonvalue.Path, text string) {
		now, _ := jsonvalue.At(declared, at)
		lookUp := r.removedValue
		if now == text && r.input.Operation.Action == plan.ActionUpdate {
			lookUp = r.keptValue
		}

		value, known, err := lookUp(ctx, req, at, text)
		if known {
			out = jsonvalue.ReplaceIn(out, at, value)
		}
		if awscall.Temporary(err) {
			failure = err
		}
	})

	maps.Copy(r.named, desiredNames) // If two references give the same secret, the desired one takes its place in a response.
	return out, failure
}

// keptValue returns the previous value of a string that an update leaves as it is.
func (r *references) keptValue(ctx context.Context, req provider.Request, at jsonvalue.Path, text string) (_ any, known bool, _ error) {
	desired, _ := jsonvalue.At(req.Properties, at)
	if r.isCustom() || slices.Contains(req.Schema().CreateOnly, at[0]) {
		// A create-only property can't have changed, and a handler is sent all properties anyway.
		return desired, true, nil
	}

	// After a failed update, the resource may no longer have the recorded values.
	settled := r.input.Attempted == nil
	if sent, ok := restore.Pins(r.before.Resolved())[text]; ok && !secret.HasReference(sent) {
		return sent, settled, nil
	}

	verdict, err := r.compareWithSent(ctx, at, desired)
	if verdict == sameAsSent || verdict == differsFromSent {
		return desired, verdict == sameAsSent, nil
	}

	// Without a digest, a write-only value counts as the same, because sending it could reset a password.
	if slices.Contains(physical.Unreadable(req.Schema(), r.input.Properties), at[0]) {
		return desired, true, err
	}
	observed, _ := jsonvalue.At(asObserved(req.Previous[at[0]], r.input.Properties[at[0]], r.before.ObservedProperties[at[0]]), at[1:])
	return observed, settled && observed != text, err
}

// asObserved replaces each dynamic reference in recorded with the observed value, if expression has the same reference at that position.
func asObserved(recorded, expression, observed any) any {
	switch was := recorded.(type) {
	case map[string]any:
		x, okX := expression.(map[string]any)
		s, okS := observed.(map[string]any)
		if !okX || !okS {
			return recorded
		}
		out := make(map[string]any, len(was))
		for k, v := range was {
			out[k] = asObserved(v, x[k], s[k])
		}
		return out
	case []any:
		x, okX := expression.([]any)
		s, okS := observed.([]any)
		if !okX || !okS || len(x) != len(was) || len(s) != len(was) {
			return recorded
		}
		out := make([]any, len(was))
		for i := range was {
			out[i] = asObserved(was[i], x[i], s[i])
		}
		return out
	case string:
		text, ok := observed.(string)
		if ok && expression == recorded && secret.HasReference(was) && !secret.HasReference(text) && !strings.Contains(text, secret.Mask) {
			return text
		}
	}
	return recorded
}

// removedValue returns the previous value of a string that an update replaces or removes, or whose resource is deleted. A secret counts
// only if it is the one that was sent, or if that was not recorded. A rotated one may address another resource.
func (r *references) removedValue(ctx context.Context, _ provider.Request, at jsonvalue.Path, text string) (_ any, known bool, _ error) {
	if r.isCustom() {
		return nil, false, nil
	}

	value, isSecret, err := r.text(ctx, text, restore.Pins(r.before.Resolved()))
	if err != nil {
		// Most deletes don't need the value, and the secret may have been deleted first.
		r.unavailable = r.unavailable || errors.Is(err, secret.ErrUnavailable)
		return nil, false, nil
	}

	// A failed update may have sent another reference than the one whose digest the state has.
	recorded, _ := jsonvalue.At(r.before.Properties, at)
	if !isSecret || (recorded != text && recorded != secret.Mask) {
		return value, true, nil
	}

	verdict, err := r.compareWithSent(ctx, at, value)
	return value, verdict == sameAsSent || verdict == notRecorded, err
}
