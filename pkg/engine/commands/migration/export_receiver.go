package migration

import (
	"context"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// The signal receiver has the name that the exported stack needs. An export deletes it right before the first import into that stack, and
// an abort creates it again. cfn-init finds no metadata until its instance or group has been imported.

// servedMetadata returns the metadata that the stack's receiver has for cfn-init, as JSON by logical ID.
func (h *handover) servedMetadata() map[string]string {
	served := map[string]string{}
	for id, r := range h.root.Working.Record.Resources {
		if metadata, _ := r.Attributes[provider.SignalsAttribute].(string); metadata != "" {
			served[id] = metadata
		}
	}
	return served
}

// replacesReceiver reports whether the export takes the name of a receiver that an abort can create again. It can't if cdkd has created
// the receiver, because AWS::StackId is then its ID. A migrated stack keeps its AWS::StackId without the receiver.
func (h *handover) replacesReceiver() bool {
	rec := h.root.Working.Record
	ours := rec.SignalReceiver == "" || rec.SignalReceiver == rec.Former().StackID
	return h.in.Name == h.root.Name && ours && len(h.servedMetadata()) > 0
}

// isReceiver reports whether a CloudFormation stack, which may be nil, is the signal receiver of the exported stack.
func (h *handover) isReceiver(ctx context.Context, s *cfn.Stack) (bool, error) {
	if !hasReceiverTag(s) || s.Name != h.root.Name {
		return false, nil
	}
	body, err := h.cfn.Template(ctx, s.ID)
	var doc struct{ Description string }
	return err == nil && json.Unmarshal(body, &doc) == nil && doc.Description == signals.ReceiverDescription, err
}

// checkName refuses the name of a new stack if CloudFormation has a stack of that name, other than a receiver that the export deletes.
func (h *handover) checkName(ctx context.Context, name string) error {
	taken, err := h.cfn.Stack(ctx, name)
	if err != nil || taken == nil {
		return err
	}
	switch receiver, err := h.isReceiver(ctx, taken); {
	case err != nil:
		return err
	case !receiver:
		return h.root.Refusal("stack_exists", "", "CloudFormation has a stack "+name+" already", "Choose another name with --cfn-stack-name.")
	case !h.replacesReceiver():
		return h.root.Refusal("stack_exists", "", "CloudFormation's stack "+name+" is a signal receiver that Slipway could not create again",
			"Delete it, and export again: aws cloudformation delete-stack --region "+h.root.Region+" --stack-name "+name)
	}
	h.Note(diag.Diagnostic{
		Severity: diag.Warning, Code: codeInitUnserved, Stack: h.root.Name,
		Summary: "the export deletes the signal receiver, so cfn-init fails until CloudFormation has imported the instances",
		Next:    "Don't let an Auto Scaling group launch instances during the export.",
	})
	return nil
}

// restoreReceiver takes one step towards creating the receiver that an aborted export has deleted. A failure is only a warning, so that it
// does not keep the stack from being deployed.
func (h *handover) restoreReceiver(ctx context.Context, step string) (bool, error) {
	if !h.replacesReceiver() {
		return true, nil
	}
	s, err := h.cfn.Stack(ctx, h.root.Name)
	if err != nil || s.Busy() {
		return false, err
	}
	if rec := h.root.Working.Record; rec.SignalReceiver != "" && (s == nil || s.ID != rec.SignalReceiver) {
		rec.SignalReceiver = "" // The next deploy then grants the calls by the stack's name.
		h.root.Working.Changed = true
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: codeInitUnserved, Stack: h.root.Name,
			Summary: "cfn-init may fail, because the new signal receiver has another ID than the stack's policies name", Next: "Deploy the stack.",
		})
	}
	if s.Steady() {
		return true, nil
	}
	body, err := signals.ReceiverTemplate(h.servedMetadata())
	if err != nil {
		return false, err
	}
	done, err := h.cfn.Apply(ctx, step, cfn.Change{Stack: h.root.Name, Template: body, New: true, Tags: map[string]string{signals.ReceiverTag: "true"}})
	refused, err := runstore.AsDiagnostics(err)
	for _, problem := range refused {
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: codeInitUnserved, Stack: h.root.Name,
			Summary: "cfn-init will fail, because the signal receiver can't be created again", Detail: problem.Summary + ": " + problem.Detail,
			Next: "If CloudFormation has an empty stack " + h.root.Name + ", delete it. Then deploy a change to each instance or group that uses cfn-init.",
		})
	}
	return done || len(refused) > 0, err
}
