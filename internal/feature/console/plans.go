package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/review"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// approvalPlans holds the planned changes that a rollout asks the user to approve. It is a review.Request in the form that the page shows.
type approvalPlans struct {
	Reply    string     `json:"reply"`
	Plans    []stepPlan `json:"plans"`
	Reverted []string   `json:"reverted,omitempty"`
}

// stepPlan holds planned changes for the page to show, such as those of one step of a rollout. Unlike review.Plan, it groups the changes by
// risk instead of by stack.
type stepPlan struct {
	Step      rollout.Data      `json:"step"`
	Version   string            `json:"version,omitempty"`
	Commit    string            `json:"commit,omitempty"`
	Subject   string            `json:"subject,omitempty"`
	Locations []review.Location `json:"locations,omitempty"`
	Summary   string            `json:"summary"`
	Withheld  bool              `json:"withheld,omitempty"`
	Error     string            `json:"error,omitempty"`
	Stale     []string          `json:"stale,omitempty"`
	// Warnings include the stacks that can't be compared before the deploy.
	Warnings []string `json:"warnings,omitempty"`
	// Destructive lists the destructive changes, starting with those to stateful resources.
	Destructive []change     `json:"destructive,omitempty"`
	Permissions []permission `json:"permissions,omitempty"`
	Others      []change     `json:"others,omitempty"`
}

// change is a changed resource or output.
type change struct {
	Stack  string `json:"stack"`
	Name   string `json:"name"`
	Type   string `json:"type"`
	Action string `json:"action"`
	// Data says what happens to the data of a stateful resource. It is set only for destructive changes.
	Data       string       `json:"data,omitempty"`
	Notes      []string     `json:"notes,omitempty"`
	Properties []difference `json:"properties,omitempty"`
}

// permission is an IAM or security group change that may allow more than before.
type permission struct {
	Stack string `json:"stack"`
	Name  string `json:"name"`
	diff.Broadening
}

// plans returns the plans for a rollout's pending approval. On a control plane, each call starts a Step Functions execution, so the page
// doesn't poll this endpoint.
func (s *Server) plans(ctx context.Context, r *http.Request) (any, error) {
	if s.can.RolloutQueries == nil {
		return nil, errNoQueries
	}
	request, err := s.can.RolloutQueries.Plans(ctx, r.PathValue("id"))
	if err != nil {
		return nil, fmt.Errorf("reading the plans of rollout %s: %w", r.PathValue("id"), err)
	}
	return approvalPlans{request.Reply, append([]stepPlan{}, collections.Map(request.Plans, byRisk)...), request.Reverted}, nil
}

func byRisk(p review.Plan) stepPlan {
	out := stepPlan{
		Step: p.Step, Version: p.Version, Commit: p.Commit, Subject: p.Subject, Locations: p.Locations, Summary: p.Summary, Withheld: p.Withheld,
		Error: p.Error, Stale: p.Stale,
	}
	for _, n := range planrisk.Of(p.Stacks).NotCompared {
		out.Warnings = append(out.Warnings, "The changes of "+addrs.Title(n.Stack)+" are not known before the deploy: "+n.Why)
	}
	for _, w := range p.Warnings {
		out.Warnings = append(out.Warnings, texts.JoinNonEmpty(". ", strings.TrimSuffix(w.Error(), "."), w.Next))
	}
	var stateful, stateless []change
	among := planaddrs.Set(p.Stacks)
	for _, v := range p.Stacks {
		stack := addrs.Title(among.Label(planaddrs.Stack(v)))
		for _, c := range v.Changes {
			switch shown := resourceChange(stack, c); {
			case shown.Data != "":
				stateful = append(stateful, shown)
			case c.Destructive():
				stateless = append(stateless, shown)
			case c.Action != diff.ActionNone || c.RecordOnly:
				out.Others = append(out.Others, shown)
			}
		}
		for _, g := range planrisk.Grants(v) {
			out.Permissions = append(out.Permissions, permission{stack, g.Resource, g.Broadening})
		}
		resourcesChange := slices.ContainsFunc(v.Changes, func(c diff.Change) bool { return c.Action != diff.ActionNone || c.RecordOnly })
		for _, o := range v.Outputs {
			// The plan marks an output as modified if its new value is unknown. Hide such an output if no resource changes, because it will
			// then keep its current value.
			if o.Kind != "modify" || !o.Unknown || resourcesChange {
				out.Others = append(out.Others, outputChange(stack, o))
			}
		}
	}
	out.Destructive = slices.Concat(stateful, stateless)
	return out
}

func resourceChange(stack string, c diff.Change) change {
	out := change{
		Stack: stack, Name: c.Label(c.LogicalID), Type: c.Type, Action: string(c.Action), Data: effectOnData(c),
		Properties: collections.Map(c.Changes, differenceOf),
	}
	note := func(applies bool, text string) {
		if applies {
			out.Notes = append(out.Notes, text)
		}
	}
	note(c.OldType != "" && c.OldType != c.Type, "its type was "+c.OldType)
	note(c.Imported != "", "imports the existing "+c.Imported)
	note(c.Adopted, "reuses the resource that an earlier run left in AWS")
	note(c.TakesOver != "", "takes over from "+c.TakesOver+", which is not deleted")
	note(c.SharedWith != "", "shared with "+c.SharedWith)
	note(c.RecordOnly, "only the state changes")
	note(c.Leftover != "", "no longer in use: "+c.Leftover)
	note(len(c.RebuiltIndexes) > 0, "deletes and rebuilds the index "+strings.Join(c.RebuiltIndexes, ", "))
	note(c.MayReplace, "its handler may replace it")
	note(c.Speculative, "only if its new value differs")
	note(c.HeldBy != "", "held by "+c.HeldBy)
	note(c.Retain, "the old resource stays in AWS")
	note(c.DeleteFirst, "the old resource is deleted before the replacement is created")
	for _, loss := range c.Losses() {
		out.Notes = append(out.Notes, loss.Summary)
	}
	return out
}

// effectOnData says what a destructive change does to the data of a stateful resource. It returns "" for any other change.
func effectOnData(c diff.Change) string {
	policy := c.DeletionPolicy
	if c.Action == diff.ActionReplace || c.Leftover != "" && c.UpdateReplacePolicy != "" {
		policy = c.UpdateReplacePolicy
	}
	switch {
	case !c.Destructive() || !c.Stateful && len(c.RebuiltIndexes) == 0:
		return ""
	case c.Action == diff.ActionUpdate:
		return "its data may be affected"
	case c.Retain:
		return "the stack loses its data"
	case policy == "Snapshot":
		return "its policy asks for a final snapshot"
	}
	return "its data is deleted"
}

func outputChange(stack string, o diff.OutputChange) change {
	value := differenceOf(diff.PropertyChange{Path: "Value", Old: o.Old, New: o.New, Unknown: o.Unknown})
	if o.Withheld {
		value.Old = "(withheld: it may be a secret)"
	}
	action := map[string]string{"add": "create", "modify": "update", "remove": "delete"}[o.Kind]
	out := change{Stack: stack, Name: o.Name, Type: "output", Action: action, Properties: []difference{value}}
	if o.Export {
		out.Type = "export"
	}
	return out
}
