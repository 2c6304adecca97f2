package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// viewForPolicies returns the plan with booleans in its changed values, as Stack.wanted has them. Users see the template's spelling.
func (p *Stack) viewForPolicies() plan.StackView {
	view := p.View
	view.Changes = slices.Clone(view.Changes)
	for i, c := range view.Changes {
		var old map[string]any
		if was := workingstate.Entry(p.current, c.LogicalID); was != nil {
			old = was.Properties
		}

		rows := slices.Clone(c.Changes)
		for j, pc := range rows {
			rows[j].Old = withBooleansOf(old, cmp.Or(pc.OldPath, pc.Path), pc.Old)
			rows[j].New = withBooleansOf(p.wanted[c.LogicalID], pc.Path, pc.New)
		}
		view.Changes[i].Changes = rows
	}
	return view
}

// withBooleansOf returns a value in which each "True" or "False" is a boolean if the properties have one there. path leads to the value.
func withBooleansOf(properties map[string]any, path string, value any) any {
	judged, _ := jsonvalue.At(properties, strings.Split(path, "."))
	converted := value
	jsonvalue.Walk(value, nil, func(at []string, leaf any) {
		text, _ := jsonvalue.SettingText(leaf)
		there, _ := jsonvalue.At(judged, at)
		if _, isBoolean := there.(bool); isBoolean && (text == "true" || text == "false") {
			converted = jsonvalue.Replace(converted, at, text == "true")
		}
	})
	return converted
}
