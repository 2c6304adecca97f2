// Package handover moves a whole stack from CloudFormation to Slipway, and back.
//
// The two share no transaction, so for a while both name the resources. For that while the records carry a state.Handover, and
// Slipway acts on none of them. No resource is ever named by neither, and none can be deleted by both:
//
//	from: records, marked → CloudFormation retains all → decided → its stacks are deleted, parents first → the marks go
//	to:   marks → CloudFormation imports under Retain, leaves first → decided → it gets the real policies → the records go
//
// What fails before the decision is taken back. A run that is killed leaves the marks, and the next one reads from them and from
// CloudFormation how far it has come.
package migrate

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// pause is the time between two looks at CloudFormation. It grows with the age of the run.
const pause = time.Second

// handover is one turn, in either direction.
type handover struct {
	*statecmd.Session
	cfn  cfn.Driver
	in   tasks.HandoverInput
	root *statecmd.Stack
	// mark is the root's, nil before the handover has begun.
	mark *state.Handover
	memo struct {
		Begun map[string]string `json:"begun"`
		// Done are the steps that this run has seen finished.
		Done map[string]bool `json:"done"`
	}
}

// open begins a turn, and returns the context of its calls.
func open(ctx context.Context, s *statecmd.Session, command string) (context.Context, *handover, error) {
	h := &handover{Session: s}
	h.memo.Begun, h.memo.Done = map[string]string{}, map[string]bool{}
	var err error
	if h.root, err = OpenSoleStack(ctx, s, &h.in); err != nil {
		return nil, nil, err
	}
	if err := s.Memo(&h.memo); err != nil {
		return nil, nil, err
	}
	ctx, h.in.Name, h.mark = h.root.Context(ctx), cmp.Or(h.in.Name, h.root.Name), h.root.Ledger.Stands.Handover()
	h.cfn = cfn.Driver{Service: CloudFormation(ctx, s), Attempt: "slipway-" + s.Request.RunID, Begun: h.memo.Begun}
	switch {
	case h.cfn.Service == nil:
		err = h.root.Refusal("", "the simulated AWS has no CloudFormation", "Leave out --local.")
	case h.mark == nil && h.in.Abort:
		err = h.root.Refusal("", "there is no unfinished "+command+" of stack "+h.root.Name, "Leave out --abort.")
	case h.mark == nil:
		err = h.root.Settled(ctx)
	case h.mark.Version != state.HandoverVersion || len(h.mark.Stacks) == 0:
		err = h.root.Refusal("", "this release can't read the state's slipwayHandover", "Finish it with the release that has begun it.")
	case h.mark.Command != command:
		err = h.mark.Refusal(h.root.Name, diag.Error)
	}
	return ctx, h, err
}

// save stores the root's mark with all else that has changed, before CloudFormation is told to act on it.
func (h *handover) save(ctx context.Context) error {
	setMark(h.root, h.mark)
	return h.Checkpoint(ctx)
}

func setMark(st *statecmd.Stack, mark *state.Handover) {
	if !reflect.DeepEqual(st.Ledger.Record.Handover(), mark) {
		st.Ledger.Record.SetHandover(mark)
		st.Ledger.Changed = true
	}
}

// each takes n steps in order, as far as they are done. While one is not, it asks for another turn.
func (h *handover) each(name string, n int, step func(name string, i int) (bool, error)) (done bool, err error) {
	for i := range n {
		key := name + "-" + strconv.Itoa(i)
		if h.memo.Done[key] {
			continue
		}
		if h.memo.Done[key], err = step(key, i); err != nil {
			return false, err
		}
		if !h.memo.Done[key] {
			h.Again(pause)
			return false, nil
		}
	}
	return true, nil
}

// explained says in a refusal where the stack stands now. Other errors stay as they are.
func (h *handover) explained(err error, standing string) (diag.Diagnostics, error) {
	refused, err := runstore.AsDiagnostics(err)
	for i := range refused {
		refused[i].Next = strings.TrimSpace(refused[i].Next + " " + standing)
	}
	return refused.InStack(h.root.Name), err
}

// report lists the resources of the stacks; tell makes events of them, too.
func (h *handover) report(family []*statecmd.Stack, tell bool, action func(*state.Resource) string) {
	report := tasks.EditReport{Edits: []tasks.Edit{}}
	for _, st := range family {
		for _, id := range slices.Sorted(maps.Keys(st.Ledger.Record.Resources)) {
			r := st.Ledger.Record.Resources[id]
			e := DescribeEdit(st, action(r), id, r)
			if report.Edits = append(report.Edits, e); tell {
				EmitEdit(st, e)
			}
		}
	}
	h.Report = report
}

func always(action string) func(*state.Resource) string {
	return func(*state.Resource) string { return action }
}

// decided refuses a stack with a template that can't be read.
func decided(root *Draft) error {
	for _, d := range root.Family() {
		if d.Template == nil {
			return d.Refusal("", "the template of stack "+d.Name+" can't be read: "+d.Undecided, "")
		}
	}
	return nil
}

// valueNeeded refuses to go on without the value of a NoEcho parameter, which neither side gives back.
func valueNeeded(st *statecmd.Stack, name string) error {
	refused := st.Refusal("", "the value of the NoEcho parameter "+name+" is needed", "Pass the one that is deployed: --parameters "+name+"=VALUE.")
	refused[0].Path = "Parameters." + name
	return refused
}
