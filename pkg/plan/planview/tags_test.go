package planview

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestATagThatChangesOnManyResourcesTakesOneRow(t *testing.T) {
	inList := diff.PropertyChange{Path: "Tags.0.Value", Label: "Tags[build].Value", Old: "1", New: "2"}
	inMap := diff.PropertyChange{Path: "Tags.build", Old: "1", New: "2"}
	tag := map[string]any{"Key": "team", "Value": "web"}
	parameter := with(at("C", diff.ActionUpdate, inMap), func(c *diff.Change) { c.Type = "AWS::SSM::Parameter" })
	many := func(more ...diff.Change) []diff.Change {
		return append([]diff.Change{at("A", diff.ActionUpdate, inList), at("B", diff.ActionUpdate, inList), parameter}, more...)
	}
	const row, own = `tag build (3 resources) Tags.build: "1" → "2"`, `D (AWS::SNS::Topic) Tags[build].Value: "1" → "2"`
	edit := func(change func(*diff.PropertyChange)) diff.Change {
		pc := inList
		change(&pc)
		return at("D", diff.ActionUpdate, pc)
	}

	for name, c := range map[string]struct {
		changes []diff.Change
		options Options
		want    []string
	}{
		"lists and maps share the row": {changes: many(), want: []string{row}},
		"two resources keep their own": {
			changes: []diff.Change{at("A", diff.ActionUpdate, inList), at("D", diff.ActionUpdate, inList)}, want: []string{"A" + own[1:], own},
		},
		"another change stays at its resource": {
			changes: many(at("D", diff.ActionUpdate, inList, resized)),
			want:    []string{`D (AWS::SNS::Topic) Size: "1" → "2"`, `tag build (4 resources) Tags.build: "1" → "2"`},
		},
		"another value stays at its resource": {
			changes: many(edit(func(pc *diff.PropertyChange) { pc.New = "3" })), want: []string{`D (AWS::SNS::Topic) Tags[build].Value: "1" → "3"`, row},
		},
		"a replacement keeps its tag": {changes: many(at("D", diff.ActionReplace, inList)), want: []string{own, row}},
		"a property that is not the tags stays": {
			changes: many(edit(func(pc *diff.PropertyChange) { pc.Path, pc.Label = "TagFilters.0.Value", "TagFilters[build].Value" })),
			want:    []string{`D (AWS::SNS::Topic) TagFilters[build].Value: "1" → "2"`, row},
		},
		"a first tag and a further one share the row": {
			changes: []diff.Change{
				at("A", diff.ActionUpdate, diff.PropertyChange{Path: "Tags", New: []any{tag}}),
				at("B", diff.ActionUpdate, diff.PropertyChange{Path: "Tags.1", Label: "Tags[team]", Item: true, New: tag}),
				at("C", diff.ActionUpdate, diff.PropertyChange{Path: "Tags.0", Item: true, New: tag}),
			},
			want: []string{`tag team (3 resources) Tags.team: (not set) → "web"`},
		},
		"a view without values has no key": {changes: many(), options: Options{NoValues: true}, want: []string{"tags (3 resources)"}},
		"a hidden value stays hidden": {
			changes: many(), options: Options{Hide: func(string) bool { return true }}, want: []string{`tag build (3 resources) Tags.build: "***" → "***" (a secret changes)`},
		},
	} {
		s := viewOf(plan.StackView{Stack: "Shop", Changes: c.changes}, c.options)
		var got []string
		for _, r := range append(s.Destructive, s.Others...) {
			line := r.Name + " (" + r.Type + ")"
			for _, p := range r.Properties {
				line += " " + p.Path + ": " + p.Summary
			}
			got = append(got, line)
		}
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}

	if rows := viewOf(plan.StackView{Stack: "Shop", Changes: many()}, Options{Unfolded: true}).Others; len(rows) != 3 {
		t.Errorf("the unfolded view has %d rows, want one for each resource", len(rows))
	}
}
