// Package rehearsal plays the plan of a deploy with the latencies of AWS, in no time: when each resource begins, what decides the length, what
// a failure would undo. Operations and their undoing are the engine's own, from package plan. It is pure.
package rehearsal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// Version is that of a Rehearsal as it is printed and kept.
const Version = 1

// Rehearsal is how a deploy would go. Times are in seconds from the start of its first resource.
type Rehearsal struct {
	// Version is that of this format.
	Version int `json:"version"`
	// Seconds is how long it takes where every resource takes its median, and SlowSeconds where each takes what nine of ten do at most.
	Seconds     float64 `json:"seconds"`
	SlowSeconds float64 `json:"slowSeconds"`
	// Stacks are in the order of the plan, a nested one behind its parent.
	Stacks []Stack `json:"stacks"`
	// SlowestPath are the steps that decide the time: each waits for the one before.
	SlowestPath []Step `json:"slowestPath"`
	// Obstacles are names that are taken (errors), and quotas that may be passed (warnings).
	Obstacles diag.Diagnostics `json:"obstacles,omitempty"`
}

// Stack is how the deploy of one stack would go.
type Stack struct {
	Stack   string `json:"stack"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region"`
	// Outcome is deployed, not begun, not compared, left behind, failed or rolled back.
	Outcome string `json:"outcome"`
	// Steps are the operations that start, by wave. Rollback has the operations that revert them.
	Steps    []Step `json:"steps,omitempty"`
	Rollback []Step `json:"rollback,omitempty"`
	// NotBegun are the logical IDs of the resources that are skipped.
	NotBegun []string `json:"notBegun,omitempty"`
	// Irreversible is what the rollback does not bring back.
	Irreversible []plan.Irreversible `json:"irreversible,omitempty"`
}

// The outcomes of stacks.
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
	// Wave is one more than that of the step whose end lets it begin.
	Wave int `json:"wave"`
	// Start is when it begins, and Seconds how long it takes.
	Start   float64 `json:"start"`
	Seconds float64 `json:"seconds"`
	// Fails says that it is the one that is to fail, or a nested stack around that.
	Fails bool `json:"fails,omitempty"`
}

// Latency tells how long a CREATE, UPDATE or DELETE takes by a route.
type Latency func(typeName, operation, route string, wait provider.WaitMode) (typical, slow time.Duration)

// Input is what is played.
type Input struct {
	// Plan has the outlines that Options.Rehearse asks for.
	Plan    []plan.StackView
	Options request.Options
	Latency Latency
	// FailAt is the resource that is to fail: "ID", "STACK/ID" or "ACCOUNT/STACK/ID"; "" is none.
	FailAt string
}

// Play plays a deploy. The error is diag.Diagnostics.
func Play(in Input) (Rehearsal, error) {
	r := Rehearsal{Version: Version}
	for _, v := range in.Plan {
		if v.Outline == nil {
			return r, diag.Errorf("the plan of stack "+v.Stack+" can't be simulated", "it has no outline")
		}
		r.Obstacles = append(r.Obstacles, v.Outline.Obstacles...)
	}
	at, err := in.failing()
	if err != nil {
		return r, err
	}
	r.SlowSeconds = length(newPlayer(in, at, true).deployment()).Seconds()
	p := newPlayer(in, at, false)
	stacks := p.deployment()
	for _, t := range stacks {
		p.place(p.stacks[t.ID], t.start)
	}
	r.Seconds, r.SlowestPath = length(stacks).Seconds(), []Step{}
	for _, t := range slowest(stacks) {
		r.SlowestPath = append(r.SlowestPath, p.path(p.stacks[t.ID])...)
	}
	for _, v := range in.Plan {
		r.Stacks = append(r.Stacks, p.stacks[keyOf(v)].told())
	}
	return r, nil
}

// resource is one of a stack, by the key of that.
type resource struct{ stack, id string }

func keyOf(v plan.StackView) string { return addrs.Planned(v).String() }

// failing finds the resource that FailAt means.
func (in Input) failing() (resource, error) {
	var found []resource
	var names []string
	among := addrs.OfPlans(in.Plan)
	for _, v := range in.Plan {
		label := among.Label(addrs.Planned(v))
		id, labelled := strings.CutPrefix(in.FailAt, label+"/")
		if !labelled {
			id = strings.TrimPrefix(id, v.Stack+"/")
		}
		if slices.ContainsFunc(v.Outline.Operations, func(op plan.Operation) bool { return op.LogicalID == id }) {
			found, names = append(found, resource{keyOf(v), id}), append(names, label+"/"+id)
		}
	}
	d := diag.Diagnostic{Severity: diag.Error, LogicalID: in.FailAt}
	switch {
	case in.FailAt == "":
		return resource{}, nil
	case len(found) == 0:
		d.Summary, d.Next = "the deploy does nothing to "+in.FailAt, "Give --fail-at a logical ID or construct path that `slipway diff` shows."
	case len(slices.Compact(names)) > 1:
		d.Summary, d.Next = "several stacks have a "+in.FailAt, fmt.Sprintf("Give --fail-at the stack too, as in %s.", names[0])
	default:
		return found[0], nil
	}
	return resource{}, diag.Diagnostics{d}
}
