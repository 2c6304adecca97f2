package spec

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// These step types are interpreted by the Go code as well as by the Starlark program.
const (
	StageType    = "com.gitlab.cd.steps.stage"
	ApprovalType = "com.gitlab.cd.steps.approval"
	WaitType     = "com.gitlab.cd.steps.wait"
	DeployType   = rollout.StacksSteps + "deploy"
	DestroyType  = rollout.StacksSteps + "destroy"
)

// Step is a step or a stage of the flow (the file of a rollout's steps). Starlark code executes the flow. The Go code parses it too, in
// order to know about the steps that have not run yet.
type Step struct {
	Position    []int
	Stage, Type string
	// Environments holds the value of the step's "environment" or "environments" key. Services is nil if the step lists no services.
	Environments, Services []string
	Options                map[string]any
	// RevertsOnFailure is true if the step's stage has "on_failure: revert".
	RevertsOnFailure bool
	// Fields are the step's fields as they are written in the flow.
	Fields map[string]any
}

// Steps lists the steps of the flow in order, without the stages. It ignores malformed entries, because the rollout's program reports
// them.
func (o *Order) Steps() []Step {
	return slices.DeleteFunc(StagesAndSteps(o.Flow), func(s Step) bool { return s.Type == StageType && len(s.Position) == 1 })
}

// StagesAndSteps lists the steps of a flow in order, with each stage before its steps.
func StagesAndSteps(flow any) []Step {
	var steps []Step
	top, _ := Members(flow)["steps"].([]any)
	for i, item := range top {
		outer := stepOf(Members(item), i)
		if outer.Type != StageType {
			steps = append(steps, outer)
			continue
		}
		outer.Stage, _ = outer.Fields["name"].(string)
		steps = append(steps, outer)
		children, _ := outer.Fields["steps"].([]any)
		for j, child := range children {
			s := stepOf(Members(child), i, j)
			s.Stage = outer.Stage
			s.RevertsOnFailure = outer.Fields["on_failure"] == "revert"
			steps = append(steps, s)
		}
	}
	return steps
}

func stepOf(fields map[string]any, position ...int) Step {
	s := Step{Position: position, Environments: names(fields["environments"]), Services: names(fields["services"]), Options: Members(fields, "options")}
	s.Fields = fields
	s.Type, _ = fields["type"].(string)
	if name, ok := fields["environment"]; ok {
		s.Environments = []string{fmt.Sprint(name)}
	}
	return s
}

func names(value any) (out []string) {
	list, _ := value.([]any)
	for _, name := range list {
		out = append(out, fmt.Sprint(name))
	}
	return out
}

// Within reports whether the step is at the given position in the flow, or belongs to the stage at that position. An empty position
// matches every step.
func (s Step) Within(position []int) bool {
	return len(position) <= len(s.Position) && slices.Equal(s.Position[:len(position)], position)
}

// ReleasedBy returns the steps that may run once an approval request is approved. If an approval step made the request, these are the
// following steps, up to the next approval step. If a policy made the request, they are limited to the step, stage or rollout that the
// policy evaluated.
func (o *Order) ReleasedBy(request rollout.Data) []Step {
	var released []Step
	for _, s := range o.Steps() {
		covered := slices.Compare(s.Position, request.Position) > 0
		if request.DecisionID != "" {
			covered = s.Within(request.Position)
		}
		switch {
		case !covered || s.Position[0] < o.Start.FirstStep:
		case s.Type == ApprovalType:
			return released
		default:
			released = append(released, s)
		}
	}
	return released
}

// Covers reports whether the step works on the stack and the environment that t identifies.
func (s Step) Covers(t Target) bool {
	return slices.Contains(s.Environments, t.Environment) && (s.Services == nil && !t.Stack.Removed || slices.Contains(s.Services, t.Service))
}

// MayChange reports whether the step may have side effects. That is true if the step deploys or destroys stacks, calls external code such
// as a Lambda function, or is implemented by one of the user's Starlark modules.
func (s Step) MayChange() bool {
	return !slices.Contains([]string{ApprovalType, WaitType, rollout.StacksSteps + "bake", rollout.StacksSteps + "verify", rollout.StacksSteps + "probe"}, s.Type)
}

// DeploysBefore looks at the steps before the given position that deploy or destroy t. It reports whether the last of these steps is a
// deploy.
func (o *Order) DeploysBefore(position []int, t Target) (deploys bool) {
	for _, s := range o.Steps() {
		if (s.Type == DeployType || s.Type == DestroyType) && slices.Compare(s.Position, position) < 0 && s.Covers(t) {
			deploys = s.Type == DeployType
		}
	}
	return deploys
}

// DeploysFrom reports whether the step at the given position in the rollout, or any later step, deploys the stack t.
func (o *Order) DeploysFrom(position []int, t Target) bool {
	return slices.ContainsFunc(o.Steps(), func(s Step) bool {
		return s.Type == DeployType && slices.Compare(s.Position, position) >= 0 && s.Covers(t)
	})
}

// MayPrepare reports whether any of the steps may change something that the target stacks depend on. This is assumed for a step that
// deploys or destroys a stack in the account and region of a target. It is always assumed for a step that calls external code, such as a
// Lambda function, or that one of the user's Starlark modules implements.
func (o *Order) MayPrepare(steps []Step, targets []Target) bool {
	near := slices.DeleteFunc(o.Targets(), func(other Target) bool {
		return !slices.ContainsFunc(targets, func(t Target) bool {
			return t.Place.Account == other.Place.Account && t.Place.Region == other.Place.Region
		})
	})
	return slices.ContainsFunc(steps, func(s Step) bool {
		if s.Type == DeployType || s.Type == DestroyType {
			return slices.ContainsFunc(near, s.Covers)
		}
		return s.MayChange() && (s.Type != rollout.StacksSteps+"smoke" || s.Fields["function"] != nil)
	})
}

// Location is one account and region that an environment deploys to.
type Location struct{ Environment, Account, Region string }

// Locations returns the accounts and regions used by the step or stage at the given position in the flow. An environment has several
// locations if its stacks are in different accounts or regions.
func (o *Order) Locations(position []int) []Location {
	var all []Location
	targets := o.Targets()
	for _, s := range slices.DeleteFunc(o.Steps(), func(s Step) bool { return !s.Within(position) }) {
		for _, name := range s.Environments {
			for _, l := range o.locationsOf(name, targets) {
				if !slices.Contains(all, l) {
					all = append(all, l)
				}
			}
		}
	}
	return all
}

func (o *Order) locationsOf(environment string, targets []Target) (all []Location) {
	for _, t := range targets {
		if t.Environment == environment {
			all = append(all, Location{environment, t.Place.Account, t.Place.Region})
		}
	}
	if all == nil { // An environment without stacks has a known account and region only if its settings specify them.
		where, _ := o.targetSettings(environment)
		all = []Location{{environment, where["account"], where["region"]}}
	}
	return all
}
