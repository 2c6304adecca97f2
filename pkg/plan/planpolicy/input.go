package planpolicy

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// unknown is the placeholder for a value that is not known until the deploy.
const unknown = "(known after deploy)"

// input holds the variables that a policy's CEL expression can use. typeCheck derives the valid field names from this struct and its
// nested structs. docs/reference/plan-policies.md describes the fields.
type input struct {
	Command   string              `json:"command"`
	Stack     stack               `json:"stack"`
	Changes   []change            `json:"changes"`
	Outputs   []diff.OutputChange `json:"outputs"`
	Broadened []diff.Broadening   `json:"broadened"`
}

type stack struct {
	Name    string `json:"name"`
	Account string `json:"account"`
	Region  string `json:"region"`
}

// change is one change in a policy's input. All its fields are always present, so a policy need not test them with has().
type change struct {
	LogicalID           string      `json:"logicalId"`
	Type                string      `json:"type"`
	Action              diff.Action `json:"action"`
	Destructive         bool        `json:"destructive"`
	Speculative         bool        `json:"speculative"`
	Leftover            string      `json:"leftover"`
	Stateful            bool        `json:"stateful"`
	DataAtRisk          bool        `json:"dataAtRisk"`
	Retain              bool        `json:"retain"`
	DeletionPolicy      string      `json:"deletionPolicy"`
	UpdateReplacePolicy string      `json:"updateReplacePolicy"`
	Changes             []property  `json:"changes"`
	Properties          any         `json:"properties"`
}

// property is a diff.PropertyChange without the fields that only serve its display.
type property struct {
	Path        string             `json:"path"`
	Old         any                `json:"old,omitempty"`
	New         any                `json:"new,omitempty"`
	Unknown     bool               `json:"unknown,omitempty"`
	NewRefs     []string           `json:"newRefs,omitempty"`
	Replacement schema.Replacement `json:"replacement,omitempty"`
	Cause       string             `json:"cause,omitempty"`
	// ChangedOutside is always present, so a policy need not test it with has().
	ChangedOutside bool `json:"changedOutside"`
	Live           any  `json:"live,omitempty"`
}

func propertyOf(pc diff.PropertyChange) property {
	return property{
		Path: pc.Path, Old: pc.Old, New: pc.New, Unknown: pc.Unknown, NewRefs: pc.NewRefs, Replacement: pc.Replacement, Cause: pc.Cause,
		ChangedOutside: pc.ChangedOutside, Live: pc.Live,
	}
}

// variables returns the variables that a policy's CEL expression can use, such as "changes" and "stack", as decoded JSON values.
func variables(view plan.StackView, properties map[string]map[string]any) (values map[string]any, err error) {
	in := input{
		Command: view.Command, Stack: stack{Name: view.Stack, Account: view.Account, Region: view.Region},
		Changes: []change{}, Outputs: append([]diff.OutputChange{}, view.Outputs...), Broadened: append([]diff.Broadening{}, view.Broadened...),
	}
	atRisk := map[[2]string]bool{}
	for _, risk := range planrisk.DataRisks(view) {
		atRisk[[2]string{risk.LogicalID, risk.Leftover}] = true
	}
	for _, c := range view.Changes {
		in.Changes = append(in.Changes, change{
			LogicalID: c.LogicalID, Type: c.Type, Action: c.Action, Destructive: c.Destructive(), Speculative: c.Speculative, Leftover: c.Leftover,
			Stateful: c.Stateful, Retain: c.Retain, DeletionPolicy: c.DeletionPolicy, UpdateReplacePolicy: c.UpdateReplacePolicy,
			DataAtRisk: atRisk[[2]string{c.LogicalID, c.Leftover}], Changes: collections.Map(c.Changes, propertyOf), Properties: known(properties[c.LogicalID]),
		})
	}
	body, err := json.Marshal(in)
	if err == nil {
		err = json.Unmarshal(body, &values)
	}
	return values, err
}

// known returns a copy of v in which each value that is not known until the deploy is replaced with the string "(known after deploy)".
func known(v any) any {
	return jsonvalue.Map(v, func(leaf any) any {
		if _, ok := leaf.(intrinsic.Unknown); ok {
			return unknown
		}
		return leaf
	})
}
