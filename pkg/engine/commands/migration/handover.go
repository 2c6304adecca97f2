package migration

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// pollInterval is the minimum time between two polls of CloudFormation. The runner waits longer as the run gets older.
const pollInterval = time.Second

// longestPoll limits the pause that untilNextPoll returns.
const longestPoll = 10 * time.Second

// handover is one turn of a migration from or to CloudFormation.
type handover struct {
	*task.Session
	cfn  cfn.Driver
	in   tasks.HandoverInput
	root *task.Stack
	// mark is the marker in the root stack's state. It is nil before the handover has begun.
	mark *state.Handover
	// after has those stacks of in.After that import from the stack.
	after []string
	memo  struct {
		Begun map[string]string `json:"begun"`
		// Done has the steps that this run has seen finish.
		Done map[string]bool `json:"done"`
	}
}

// openHandover begins a turn, and returns the context for its AWS requests.
func openHandover(ctx context.Context, s *task.Session, command string) (context.Context, *handover, error) {
	h := &handover{Session: s}
	h.memo.Begun = map[string]string{}
	h.memo.Done = map[string]bool{}
	var err error
	if h.root, err = draft.OpenSoleStack(ctx, s, &h.in); err != nil {
		return nil, nil, err
	}
	if err := s.Memo(&h.memo); err != nil {
		return nil, nil, err
	}
	ctx, h.in.Name, h.mark = h.root.Context(ctx), cmp.Or(h.in.Name, h.root.Name), h.root.Working.Persisted.Handover()
	if h.mark == nil {
		ctx = h.root.Files().AheadOfPlan(ctx) // A handover begins with the reads of a first deploy.
	}
	if !s.DryRun {
		h.in.After = nil
	}
	h.cfn = cfn.Driver{Service: draft.CloudFormation(ctx, s), Attempt: "slipway-" + s.Request.RunID, Begun: h.memo.Begun}
	switch {
	case h.cfn.Service == nil:
		err = h.root.Refusal("unsupported_in_mode", "", "the simulated AWS has no CloudFormation", "Leave out --local.")
	case h.mark == nil && h.in.Abort:
		err = h.root.Refusal("nothing_to_abort", "", "there is no unfinished "+command+" of stack "+h.root.Name, "Leave out --abort.")
	case h.mark == nil:
		err = h.root.RequireIdle(ctx)
	case h.mark.Version != state.HandoverVersion && h.mark.Version != batchedVersion, len(h.mark.Stacks) == 0:
		err = h.root.Refusal("newer_format", "", "this release can't read the state's slipwayHandover", "Finish it with the release that has begun it.")
	case h.mark.Command != command:
		err = h.mark.Refusal(h.root.Name, diag.Error)
	}
	return ctx, h, err
}

// save stores the root stack's marker together with all other changes. It is called before CloudFormation is asked to act on them.
func (h *handover) save(ctx context.Context) error {
	setMark(h.root, h.mark)
	return h.Checkpoint(ctx)
}

func setMark(st *task.Stack, mark *state.Handover) {
	if !reflect.DeepEqual(st.Working.Record.Handover(), mark) {
		st.Working.Record.SetHandover(mark)
		st.Working.Changed = true
	}
}

// runSteps executes n steps in order, and skips those that are done. At the first step that is still in progress, it requests another turn.
func (h *handover) runSteps(name string, n int, step func(name string, i int) (bool, error)) (done bool, err error) {
	for i := range n {
		key := name + "-" + strconv.Itoa(i)
		if h.memo.Done[key] {
			continue
		}
		if h.memo.Done[key], err = step(key, i); err != nil {
			return false, err
		}
		if !h.memo.Done[key] {
			h.Again(h.untilNextPoll())
			return false, nil
		}
	}
	return true, nil
}

// untilNextPoll returns the pause before the next turn. The migrations of several stacks share CloudFormation's low rate limits, so their
// pauses grow to a tenth of the time that they have taken.
func (h *handover) untilNextPoll() time.Duration {
	if !h.in.All || h.Request.Command != tasks.Migrate {
		return pollInterval
	}
	return min(max(h.Clock.Now().Sub(h.Request.CreatedAt)/10, pollInterval).Truncate(time.Second), longestPoll)
}

// withAdvice appends advice, which says who manages the stack now, to each diagnostic in err. It returns any other error unchanged.
func (h *handover) withAdvice(err error, advice string) (diag.Diagnostics, error) {
	refused, err := runstore.AsDiagnostics(err)
	for i := range refused {
		refused[i].Next = strings.TrimSpace(refused[i].Next + " " + advice)
	}
	return refused.InStack(h.root.Name), err
}

// report lists the resources of the stacks in the session's report. If emit is set, it also emits an event for each.
func (h *handover) report(family []*task.Stack, emit bool, action func(*state.Resource) string) {
	report := tasks.EditReport{Edits: []tasks.Edit{}, After: h.after}
	for _, st := range family {
		for _, id := range slices.Sorted(maps.Keys(st.Working.Record.Resources)) {
			r := st.Working.Record.Resources[id]
			e := draft.DescribeEdit(st, action(r), id, r)
			report.Edits = append(report.Edits, e)
			if emit {
				draft.EmitEdit(st, e)
			}
		}
	}
	h.Report = report
}

func always(action string) func(*state.Resource) string {
	return func(*state.Resource) string { return action }
}

// requireTemplates returns an error if the template of a stack or of one of its nested stacks can't be read.
func requireTemplates(root *draft.Stack) error {
	for _, d := range root.Family() {
		if d.Template == nil {
			return d.Refusal("secret_missing", "", "the template of stack "+d.Name+" can't be read: "+d.Undecided, "")
		}
	}
	return nil
}

// valueNeeded returns the error for a missing value of a NoEcho parameter. Neither Slipway nor CloudFormation can return that value.
func valueNeeded(st *task.Stack, name string) error {
	refused := st.Refusal("secret_missing", "", "the value of the NoEcho parameter "+name+" is needed",
		"Pass the one that is deployed: --parameters "+name+"=VALUE.")
	refused[0].Path = "Parameters." + name
	return refused
}
