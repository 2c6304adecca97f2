package state

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Handover marks the state of a stack that is being migrated from or to CloudFormation. During the migration, both Slipway and
// CloudFormation may refer to the stack's resources. Only the command that started the migration may therefore act on the state.
type Handover struct {
	Version int `json:"version"`
	// Command is "import" or "export". RunID is the run that started the migration.
	Command string `json:"command"`
	RunID   string `json:"runId"`
	// Stacks lists the CloudFormation stacks that the migration deletes or creates, with parents before their nested stacks. A stack that
	// is to be deleted is listed by its stack ID. A stack that is to be created is listed by its name.
	Stacks []string `json:"stacks,omitempty"`
	// Resources is a digest of the resources in the CloudFormation stack that will be deleted. It is computed when the Handover is written.
	Resources string `json:"resources,omitempty"`
	// Decided is true once the migration can no longer be rolled back and must be finished.
	Decided bool `json:"decided,omitempty"`
	// Undoing is true once the migration can no longer be finished and must be rolled back.
	Undoing bool `json:"undoing,omitempty"`
}

// HandoverVersion is the format version of Handover. This release writes that version, and can resume a migration that uses it.
const HandoverVersion = 1

// Handover returns the stack's unfinished migration from or to CloudFormation, or nil if there is none or r is nil. If the stored value is
// unreadable, the result has version 0.
func (r *Record) Handover() *Handover {
	if r == nil || !r.Extensions.Handover.Exists() {
		return nil
	}
	return new(r.Extensions.Handover.Get())
}

// SetHandover records an unfinished migration from or to CloudFormation. A nil h removes that information.
func (r *Record) SetHandover(h *Handover) {
	r.Extensions.Handover.Clear()
	if h != nil {
		r.Extensions.Handover.Set(*h)
	}
}

// Refusal returns the error or warning that a command shows if it finds that a stack is in the middle of a migration from or to
// CloudFormation. stack is the stack's name, or its address ACCOUNT/REGION/NAME, which the advised command then has.
func (h *Handover) Refusal(stack string, severity diag.Severity) diag.Diagnostics {
	name := withoutEnvironment(stack)
	way := "to"
	command := "export"
	if h.Command == "import" {
		way = "from"
		command = "migrate"
	}
	return diag.Diagnostics{{
		Severity: severity, Code: "stack_in_transit", Stack: name, Summary: "stack " + name + " is being migrated " + way + " CloudFormation",
		Detail: "run " + cmp.Or(h.RunID, "(unknown)") + " started the migration and did not finish it",
	}}.WithNext(diag.Slipway(command).On(diag.Address(OutermostStack(stack))), " finishes it, or rolls it back with --abort.")
}

// Former has the values of AWS::StackName and AWS::StackId that a stack keeps, because the names of resources derive from them. A migrated
// stack has those of CloudFormation. A nested stack has the name of its first deploy.
type Former struct {
	StackID   string `json:"stackId,omitempty"`
	StackName string `json:"stackName,omitempty"`
}

// Former returns the name and ID that the stack keeps. Each is "" if it is derived.
func (r *Record) Former() Former {
	if r == nil {
		return Former{}
	}
	return Former{StackID: r.Extensions.StackID.Get(), StackName: r.Extensions.StackName.Get()}
}

// SetFormer records the name and ID that the stack keeps.
func (r *Record) SetFormer(f Former) {
	r.Extensions.StackID.SetOrClear(f.StackID, f.StackID != "")
	r.Extensions.StackName.SetOrClear(f.StackName, f.StackName != "")
}
