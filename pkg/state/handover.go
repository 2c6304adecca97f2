package state

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Handover marks the record of a stack that is on its way from or to CloudFormation. Both may name its resources then, so nothing
// but the command that has begun it acts on the record.
type Handover struct {
	Version int `json:"version"`
	// Command is "import" or "export", and RunID the run that has begun it.
	Command string `json:"command"`
	RunID   string `json:"runId"`
	// Stacks are those of CloudFormation, parents first: IDs of what is to go, names of what is to come.
	Stacks []string `json:"stacks,omitempty"`
	// Resources is a digest of what the stack that is to go had when it was recorded.
	Resources string `json:"resources,omitempty"`
	// Decided: it can only be finished. Undoing: it can only be taken back.
	Decided bool `json:"decided,omitempty"`
	Undoing bool `json:"undoing,omitempty"`
}

// HandoverVersion is the version of the marks that this release writes, and can go on with.
const HandoverVersion = 1

const (
	handoverMember = "slipwayHandover"
	formerMember   = "slipwayFormerly"
)

// Handover is the record's mark, nil for none or no record. One that can't be read has no version.
func (r *Record) Handover() *Handover {
	if r == nil || r.Extra[handoverMember] == nil {
		return nil
	}
	h := &Handover{}
	if unmarshal(r.Extra[handoverMember], h) != nil {
		return &Handover{}
	}
	return h
}

// SetHandover marks the record; nil removes the mark.
func (r *Record) SetHandover(h *Handover) { r.Extra = withMember(r.Extra, handoverMember, h, h != nil) }

// Refusal is the answer to other work on the stack.
func (h *Handover) Refusal(stack string, severity diag.Severity) diag.Diagnostics {
	way, again := "to", "slipway export "+OutermostStack(stack)
	if h.Command == "import" {
		way, again = "from", "slipway import "+OutermostStack(stack)+" --migrate-from-cloudformation"
	}
	return diag.Diagnostics{{
		Severity: severity, Stack: stack, Summary: "stack " + stack + " is being migrated " + way + " CloudFormation",
		Detail: "run " + cmp.Or(h.RunID, "(unknown)") + " started the migration and did not finish it",
		Next:   "`" + again + "` finishes it, or rolls it back with --abort.",
	}}
}

// Former is what AWS::StackName and AWS::StackId were while CloudFormation had the stack. They stay, since names are made of them.
type Former struct {
	StackID   string `json:"stackId,omitempty"`
	StackName string `json:"stackName,omitempty"`
}

// Former is zero for a stack that CloudFormation never had.
func (r *Record) Former() Former {
	var f Former
	if r == nil || r.Extra[formerMember] == nil || unmarshal(r.Extra[formerMember], &f) != nil {
		return Former{}
	}
	return f
}

// SetFormer notes it.
func (r *Record) SetFormer(f Former) { r.Extra = withMember(r.Extra, formerMember, f, f != Former{}) }
