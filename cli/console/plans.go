package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// approvalPlans holds the planned changes that a rollout asks the user to approve. It is a spec.Review in the form that the page shows.
type approvalPlans struct {
	Reply    string     `json:"reply"`
	Plans    []stepPlan `json:"plans"`
	Reverted []string   `json:"reverted,omitempty"`
	// Actions says which decisions the user can't make now.
	Actions standing.Actions `json:"actions,omitzero"`
	Message string           `json:"message,omitempty"`
}

// stepPlan holds planned changes for the page to show, such as those of one step of a rollout. Unlike spec.Plan, it groups the changes by
// risk instead of by stack.
type stepPlan struct {
	Step      rollout.Data            `json:"step"`
	Version   string                  `json:"version,omitempty"`
	Commit    string                  `json:"commit,omitempty"`
	Subject   string                  `json:"subject,omitempty"`
	Running   []running               `json:"running,omitempty"`
	SourceURL string                  `json:"sourceUrl,omitempty"`
	Locations []announce.PlanLocation `json:"locations,omitempty"`
	Summary   string                  `json:"summary"`
	Withheld  bool                    `json:"withheld,omitempty"`
	Error     string                  `json:"error,omitempty"`
	Stale     []string                `json:"stale,omitempty"`
	// Losses has a clause for each change that needs consent.
	Losses []string `json:"losses,omitempty"`
	// Warnings include the stacks that can't be compared before the deploy.
	Warnings []string `json:"warnings,omitempty"`
	// Destructive lists the destructive changes, starting with those to stateful resources.
	Destructive []change     `json:"destructive,omitempty"`
	Permissions []permission `json:"permissions,omitempty"`
	Others      []change     `json:"others,omitempty"`
}

// running is an approval.Running whose stacks have the names that the page shows.
type running struct {
	approval.Running
	Stacks []string `json:"stacks"`
}

func runningOf(list []approval.Running) []running {
	var all []addrs.StackRef
	for _, r := range list {
		all = append(all, r.Stacks...)
	}
	among := addrs.Of(all...)
	return collections.Map(list, func(r approval.Running) running { return running{r, collections.Map(r.Stacks, among.Label)} })
}

// change is a changed resource or output.
type change struct {
	Stack  string `json:"stack"`
	Name   string `json:"name"`
	Type   string `json:"type"`
	Action string `json:"action"`
	// LogicalID is shown when the user points at the name.
	LogicalID string `json:"logicalId,omitempty"`
	// Data says how the app may lose data or the use of it.
	Data       string       `json:"data,omitempty"`
	Notes      []string     `json:"notes,omitempty"`
	Properties []difference `json:"properties,omitempty"`
	// Destructive is true if this change is destructive. A harmless one is listed with those if it has a destructive follower.
	Destructive bool `json:"destructive,omitempty"`
	// Followers are the changes that only follow from this one.
	Followers []change `json:"followers,omitempty"`
}

// namedPolicies is the number of resources that a permission names before it counts the rest.
const namedPolicies = 3

// permission says who gains or loses access.
type permission struct {
	Stack string `json:"stack"`
	// Name lists the resources that have the policy or rule.
	Name string `json:"name"`
	// Verb has the words between Who and Actions.
	Verb string `json:"verb"`
	diff.AccessChange
}

// plans returns the plans for a rollout's pending approval. On a control plane, each call starts a Step Functions execution, so the page
// doesn't poll this endpoint.
func (s *Server) plans(ctx context.Context, r *http.Request) (any, error) {
	request, err := s.can.RolloutQueries.Plans(ctx, r.PathValue("id"))
	if err != nil {
		return nil, fmt.Errorf("reading the plans of rollout %s: %w", r.PathValue("id"), err)
	}
	plans := append([]stepPlan{}, collections.Map(request.Plans, ofRollout)...)
	return approvalPlans{Reply: request.Reply, Plans: plans, Reverted: request.Reverted, Message: request.Message, Actions: request.Actions}, nil
}

// ofRollout keeps all warnings of a plan, because a rollout gives them its own advice: approving a revert accepts what a deploy refuses.
func ofRollout(p spec.Plan) stepPlan { return byRisk(p, nil) }

// byRisk groups the changes of a plan, and leaves out the warnings that they show.
func byRisk(p spec.Plan, shown planview.Shown) stepPlan {
	out := stepPlan{
		Step: p.Step, Version: p.Version, Commit: p.Commit, Subject: p.Subject, Locations: p.Locations, Summary: p.Summary, Withheld: p.Withheld,
		Error: p.Error, Stale: p.Stale, SourceURL: p.SourceURL, Running: runningOf(p.Running),
	}
	names := constructnames.OfPlans(p.Stacks...)
	for _, l := range planrisk.Losses(p.Stacks) {
		out.Losses = append(out.Losses, l.Summary)
	}
	notCompared := planrisk.Of(p.Stacks).NotCompared
	for _, n := range notCompared {
		out.Warnings = append(out.Warnings, "The changes of "+names.Title(n.Stack)+" are not known before the deploy: "+n.Why)
	}
	if refusal := shown.Refusal(p.Warnings); refusal != "" {
		out.Warnings = append(out.Warnings, refusal)
	}
	for _, w := range shown.Others(p.Warnings) {
		if w.Code == codes.NotCompared && len(notCompared) > 0 {
			continue
		}
		out.Warnings = append(out.Warnings, texts.JoinNonEmpty(". ", strings.TrimSuffix(names.Diagnostic(w).Error(), "."), w.Next))
	}
	var stateful, stateless []change
	among := plan.StackSet(p.Stacks)
	for _, view := range planview.Of(p.Stacks, fullValues) {
		stack := names.Title(among.Label(plan.StackOf(view.Plan)))
		for _, r := range view.Destructive {
			if r.Risk != "" {
				stateful = append(stateful, resourceChange(stack, r))
			} else {
				stateless = append(stateless, resourceChange(stack, r))
			}
		}
		for _, a := range view.Access {
			out.Permissions = append(out.Permissions, permission{stack, texts.FirstFew(collections.SortUnique(a.Resources), namedPolicies), a.Verb(), a.AccessChange})
		}
		for _, r := range view.Others {
			out.Others = append(out.Others, resourceChange(stack, r))
		}
		for _, s := range view.Plan.Settings {
			value := difference{Path: "Value", Old: s.Old, New: s.New}
			out.Others = append(out.Others, change{Stack: stack, Name: s.Name, Type: "stack setting", Action: "update", Properties: []difference{value}})
		}
		for _, o := range view.Outputs {
			out.Others = append(out.Others, outputChange(stack, o))
		}
		for _, g := range view.Generated {
			out.Others = append(out.Others, change{Stack: stack, Name: fmt.Sprint(g.Count, " generated for other stacks"), Type: "output", Action: outputActions[g.Kind]})
		}
	}
	out.Destructive = slices.Concat(stateful, stateless)
	return out
}

// fullValues is how the console views a plan. It cuts no value, because it has no --verbose. The page collapses what is long.
var fullValues = planview.Options{FullValues: true, NewProperties: true}

func resourceChange(stack string, r planview.Resource) change {
	return change{
		Stack: stack, Name: r.Name, Type: r.Type, Action: r.Action, LogicalID: r.LogicalID, Data: r.Risk, Notes: r.Notes,
		Properties: collections.Map(r.Properties, differenceOf), Destructive: r.Destructive,
		Followers: collections.Map(r.Followers, func(f planview.Resource) change { return resourceChange("", f) }),
	}
}

func differenceOf(p planview.Property) difference {
	return difference{Path: p.Path, Old: p.Old, New: p.New, Lines: p.Lines, Note: p.Note, Effect: p.Effect, Because: p.Because}
}

var outputActions = map[string]string{"add": "create", "modify": "update", "remove": "delete"}

func outputChange(stack string, o diff.OutputChange) change {
	value := difference{Path: "Value"}
	value.Old, value.New = planview.OutputValues(o, 0)
	out := change{Stack: stack, Name: o.Name, Type: "output", Action: outputActions[o.Kind], Properties: []difference{value}}
	if o.Export {
		out.Type = "export"
	}
	return out
}
