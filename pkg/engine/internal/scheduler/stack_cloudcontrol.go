package scheduler

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// maxCloudControl is how many operations of a stack are at Cloud Control at once. In cdkd's measurements on AWS, it throttled 30.
const maxCloudControl = 20

// limitCloudControl removes the operations from a wave that would exceed maxCloudControl. An operation that waits for a retry does not
// count, because it may need one of those that are held back.
func (s *StackTurn) limitCloudControl(ctx context.Context, next plan.Wave, opts plan.Options) plan.Wave {
	s.atCloudControl = map[string]bool{}

	for _, id := range s.Unended() {
		in, resolved := s.inputs[id]
		isOpen := s.Ops[id].Handle != nil && s.Ops[id].Handle.Request != ""
		if isOpen || resolved && slices.Contains(next.Poll, id) && s.usesCloudControl(in) {
			s.atCloudControl[s.sequenceOf(id)] = true
		}
	}

	start := slices.DeleteFunc(slices.Clone(next.Start), func(id string) bool {
		in, err := s.input(ctx, s.byID[id])

		return err == nil && !s.admitToCloudControl(id, in) // The dispatch reports an error.
	})

	return s.startOnly(next, start, opts)
}

// admitToCloudControl reports whether an operation stays within maxCloudControl, and then counts it. head is the operation itself, or
// the first one of its chain.
func (s *StackTurn) admitToCloudControl(head string, in runstore.OperationInput) bool {
	sequence := s.sequenceOf(head)
	if s.atCloudControl[sequence] || !s.usesCloudControl(in) {
		return true
	}

	if len(s.atCloudControl) >= maxCloudControl {
		return false
	}

	s.atCloudControl[sequence] = true

	return true
}

// sequenceOf returns a key that operations share if they run one after the other anyway, as siblings do.
func (s *StackTurn) sequenceOf(id string) string { return cmp.Or(s.parentOf(id), id) }

// usesCloudControl reports whether an operation begins at Cloud Control.
func (s *StackTurn) usesCloudControl(in runstore.OperationInput) bool {
	if in.OwnStack || resourcetype.IsStack(in.Operation.Type) || provider.IsCustom(in.Operation.Type) {
		return false
	}

	return in.CloudControl || s.firstRoute(in) == provider.RouteCloudControl
}

// firstRoute returns the route that an operation's type, properties and state choose, or "" if there is none.
func (s *StackTurn) firstRoute(in runstore.OperationInput) provider.Route {
	recorded := in.Route
	if in.Creates() && recorded == provider.RouteSDK {
		recorded = ""
	}

	_, route, err := s.Writer.Live.Providers.For(in.Operation.Type, recorded, provider.Given(in.Operation.Type, in.Properties))
	if err != nil {
		return ""
	}

	return route
}
