package scheduler

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// signalsOf returns what the signal receiver has to serve after a create or an update, or nil if the receiver is not involved.
func (s *StackTurn) signalsOf(resolver *intrinsic.Resolver, res *template.Resource, in runstore.OperationInput, before *state.Resource) (*provider.Signals, error) {
	use := s.File.Signals[res.LogicalID]
	if !use.Served() {
		return s.recordedSignals(nil, before), nil
	}
	metadata, err := planner.InitMetadata(resolver, res)
	if err != nil {
		return nil, err
	}
	wanted := &provider.Signals{Metadata: metadata, KeepReceiver: s.working.Record.SignalReceiver != ""}
	policy, _ := resourcepolicy.SignalsOf(in.CreationPolicy)
	if use.Signal { // the plan has checked the policy
		wanted.Count = policy.Count
		wanted.Timeout = policy.Timeout
	}
	return wanted, nil
}

// signalsAfterUndo is signalsOf for a delete or a rollback operation. It takes the metadata from the state.
func (s *StackTurn) signalsAfterUndo(planned plan.Operation, before *state.Resource) *provider.Signals {
	role := planned.Role()
	if role.Old && (role.Undo || s.working.Record.Resources[planned.LogicalID] != nil) {
		return nil // the receiver serves the other resource of the same logical ID
	}
	var restored *state.Resource
	if entry, ok := s.File.Undone(planned); ok {
		restored = entry.Before
	} else if planned.Role().FollowUp {
		restored = before
	} else if role.Undo {
		restored = runstore.Resource(s.Ops[planned.Undoes].Before)
	}
	return s.recordedSignals(restored, before)
}

// recordedSignals returns the signals that replace the metadata of current with that of wanted. Either may be nil. It returns nil if
// neither has metadata.
func (s *StackTurn) recordedSignals(wanted, current *state.Resource) *provider.Signals {
	metadata := func(r *state.Resource) (text string) {
		if r != nil {
			text, _ = r.Attributes[provider.SignalsAttribute].(string)
		}
		return text
	}
	if metadata(wanted) == "" && metadata(current) == "" {
		return nil
	}
	return &provider.Signals{Metadata: metadata(wanted), KeepReceiver: s.working.Record.SignalReceiver != ""}
}
