// Package rehearsal simulates the plan of a deploy with the latencies of AWS, without waiting or making requests. It predicts when each
// resource starts, what the critical path is, and what a failure would roll back. The operations and their rollback come from package
// plan, as they do for the engine.
package rehearsal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Version is the version of the format in which a Rehearsal is printed and stored.
const Version = 1

// Rehearsal is the prediction for a deploy. The times of its steps are in seconds since the first resource operation started.
type Rehearsal struct {
	// Version is the version of this format.
	Version int `json:"version"`
	// Seconds is the deploy's duration if every resource takes its median time.
	Seconds float64 `json:"seconds"`
	// SlowSeconds is the deploy's duration if every resource takes its 90th percentile time.
	SlowSeconds float64 `json:"slowSeconds"`
	// OverheadSeconds is the part of Seconds that Slipway's own requests take, from 100 ms away.
	OverheadSeconds float64 `json:"overheadSeconds,omitempty"`
	// Stacks are in the order of the plan. A nested stack follows its parent.
	Stacks []Stack `json:"stacks"`
	// SlowestPath is the critical path: the steps that determine the duration. Each waits for the previous one.
	SlowestPath []Step `json:"slowestPath"`
	// Obstacles has an error for each name that is already in use. It has a warning for each quota that may be exceeded and for each missing
	// permission.
	Obstacles diag.Diagnostics `json:"obstacles,omitempty"`
}

// Stack is the prediction for one stack.
type Stack struct {
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// Outcome is "deployed", "not begun", "not compared", "left behind", "failed" or "rolled back".
	Outcome string `json:"outcome"`
	// Steps lists the operations that would start, ordered by Step.Wave.
	Steps []Step `json:"steps,omitempty"`
	// Rollback lists the operations that would revert Steps after a failure.
	Rollback []Step `json:"rollback,omitempty"`
	// NotBegun has the logical IDs of the resources whose operations would never start because of the simulated failure.
	NotBegun []string `json:"notBegun,omitempty"`
	// Irreversible lists what the rollback can't restore.
	Irreversible []plan.Irreversible `json:"irreversible,omitempty"`
}

// These are the values of Stack.Outcome.
const (
	Deployed    = "deployed"
	NotBegun    = "not begun"
	NotCompared = "not compared"
	LeftBehind  = "left behind"
	Failed      = "failed"
	RolledBack  = "rolled back"
)

// Step is one operation on a resource.
type Step struct {
	Stack     string      `json:"stack"`
	Account   string      `json:"account,omitempty"`
	LogicalID string      `json:"logicalId"`
	Type      string      `json:"type"`
	Action    plan.Action `json:"action"`
	// Wave is 1 for a step that starts immediately. Otherwise it is one more than the Wave of the step that this step waited for last.
	Wave int `json:"wave"`
	// Start is when the step starts, and Seconds is how long it takes.
	Start   float64 `json:"start"`
	Seconds float64 `json:"seconds"`
	// Fails is true for the step that Input.FailAt selects, and for the nested stacks that contain that step.
	Fails bool `json:"fails,omitempty"`
}

// Latency returns how long a CREATE, UPDATE or DELETE of a resource type takes. route says which provider performs the operation, such as
// Cloud Control or an SDK provider.
type Latency func(typeName, operation, route string, wait provider.WaitMode) (typical, slow time.Duration)

// Input is the deploy to simulate.
type Input struct {
	// Plan has the plan of each stack. Each plan must include its Outline (the list of planned operations), which the planner adds only if
	// Options.Rehearse is set.
	Plan     []plan.StackView
	Options  request.Options
	Latency  Latency
	Overhead Overhead
	// FailAt selects a resource whose operation fails in the simulation: "ID", "STACK/ID" or "ACCOUNT/STACK/ID". If it is "", nothing fails.
	FailAt string
}

// Play simulates a deploy. Any error is of type diag.Diagnostics.
func Play(in Input) (Rehearsal, error) {
	r := Rehearsal{Version: Version}
	for _, v := range in.Plan {
		if v.Outline == nil {
			return r, diag.Errorf("the plan of stack "+v.Stack+" can't be simulated", "it has no outline").WithCode("plan_unknown")
		}
		r.Obstacles = append(r.Obstacles, v.Outline.Obstacles...)
	}
	at, err := in.failing()
	if err != nil {
		return r, err
	}
	r.SlowSeconds = in.Overhead.total(newSimulator(in, at, true).deployment()).Seconds()
	p := newSimulator(in, at, false)
	stacks := p.deployment()
	for _, t := range stacks {
		p.setStartTimes(p.stacks[t.ID], t.start)
	}
	r.Seconds = in.Overhead.total(stacks).Seconds()
	ideal := in
	ideal.Overhead = Overhead{}
	r.OverheadSeconds = (in.Overhead.total(stacks) - length(newSimulator(ideal, at, false).deployment())).Seconds()
	r.SlowestPath = []Step{}
	for _, t := range slowest(stacks) {
		r.SlowestPath = append(r.SlowestPath, p.path(p.stacks[t.ID])...)
	}
	for _, v := range in.Plan {
		r.Stacks = append(r.Stacks, p.stacks[keyOf(v)].result())
	}
	return r, nil
}

// resource identifies a resource by its stack's key (see keyOf) and its logical ID.
type resource struct{ stack, id string }

func keyOf(v plan.StackView) string { return plan.StackOf(v).String() }

// failing returns the resource that is specified in FailAt.
func (in Input) failing() (resource, error) {
	var found []resource
	var names []string
	among := plan.StackSet(in.Plan)
	for _, v := range in.Plan {
		label := among.Label(plan.StackOf(v))
		id, labelled := strings.CutPrefix(in.FailAt, label+"/")
		if !labelled {
			id = strings.TrimPrefix(id, v.Stack+"/")
		}
		if slices.ContainsFunc(v.Outline.Operations, func(op plan.Operation) bool { return op.LogicalID == id }) {
			found = append(found, resource{keyOf(v), id})
			names = append(names, label+"/"+id)
		}
	}
	d := diag.Diagnostic{Severity: diag.Error, Code: "invalid_usage", LogicalID: in.FailAt}
	switch {
	case in.FailAt == "":
		return resource{}, nil
	case len(found) == 0:
		d.Summary = "the deploy does nothing to " + in.FailAt
		d = d.WithNext("Give --fail-at a logical ID or construct path that ", diag.Slipway("diff"), " shows.")
	case len(slices.Compact(names)) > 1:
		d.Summary, d.Next = "several stacks have a "+in.FailAt, fmt.Sprintf("Give --fail-at the stack too, as in %s.", names[0])
	default:
		return found[0], nil
	}
	return resource{}, diag.Diagnostics{d}
}
