package planview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// at returns the change of a topic. Its logical ID is its path with "ID" in place of the slashes and at the end.
func at(path string, action diff.Action, changes ...diff.PropertyChange) diff.Change {
	c := diff.Change{
		LogicalID: idOf(path), Type: "AWS::SNS::Topic", Action: action, Changes: changes, Speculative: len(changes) > 0,
		Origin: construct.NewOrigin("Shop/"+path+"/Resource", ""),
	}
	for _, pc := range changes {
		c.Speculative = c.Speculative && pc.Cause != ""
	}
	return c
}

func idOf(path string) string { return strings.ReplaceAll(path+"/", "/", "ID") }

var edited = diff.PropertyChange{Path: "Name", Old: "a", New: "b", Replacement: schema.ReplaceAlways}

var resized = diff.PropertyChange{Path: "Size", Old: "1", New: "2"}

func refersTo(path string) diff.PropertyChange {
	return diff.PropertyChange{Path: "Target", Old: "x", Unknown: true, NewRefs: []string{idOf(path)}, Cause: idOf(path)}
}

func with(c diff.Change, edit func(*diff.Change)) diff.Change {
	edit(&c)
	return c
}

func asTable(c *diff.Change) {
	c.Type = "AWS::DynamoDB::Table"
	c.Stateful = true
}

// outline returns a line for each resource and each follower, in the order in which they are shown.
func outline(s Stack) (lines []string) {
	for _, r := range append(s.Destructive, s.Others...) {
		lines = append(lines, r.Action+" "+r.Name)
		listed, counted := r.Listed()
		for _, f := range listed {
			lines = append(lines, "  "+f.Action+" "+f.Name)
		}
		for _, c := range counted {
			lines = append(lines, "  "+c.Action+" "+c.Text)
		}
	}
	return lines
}

func TestFolding(t *testing.T) {
	many := func(format string, action diff.Action, changes ...diff.PropertyChange) (list []diff.Change) {
		for i := range namedFollowers + 1 {
			list = append(list, at(fmt.Sprintf(format, i), action, changes...))
		}
		return list
	}
	added := refersTo("A")
	added.Old = nil
	for name, c := range map[string]struct {
		changes []diff.Change
		want    []string
	}{
		"risks come first": {
			[]diff.Change{at("A", "create"), at("B", "update", resized), at("C", "delete"), at("D", "replace", edited), with(at("E", "delete"), asTable)},
			[]string{"delete E", "replace D", "delete C", "update B", "create A"},
		},
		"a chain is folded under its start": {
			[]diff.Change{at("C", "replace", edited), at("B", "replace", refersTo("C")), at("A", "update", refersTo("B"))},
			[]string{"replace C", "  replace B", "  update A"},
		},
		"a harmless cause moves up with its destructive follower": {
			[]diff.Change{at("A", "update", resized), at("B", "update", resized), at("C", "replace", refersTo("B"))},
			[]string{"update B", "  replace C", "update A"},
		},
		"a resource with a change of its own is not folded": {
			[]diff.Change{at("A", "replace", edited), at("B", "update", refersTo("A"), resized), at("C", "update", added)},
			[]string{"replace A", "update B", "update C"},
		},
		"a changed DeletionPolicy is not folded": {
			[]diff.Change{at("A", "replace", edited), with(at("B", "update", refersTo("A")), func(c *diff.Change) {
				c.PolicyChanges = []diff.PolicyChange{{Policy: "DeletionPolicy", Old: "Retain"}}
			})},
			[]string{"replace A", "update B"},
		},
		"data at risk is not folded": {
			[]diff.Change{at("A", "replace", edited), with(at("B", "replace", refersTo("A")), asTable)},
			[]string{"replace B", "replace A"},
		},
		"a cause in another stack folds nothing": {
			[]diff.Change{at("A", "update", diff.PropertyChange{Path: "Target", Old: "x", Unknown: true, Cause: "export:Name"})},
			[]string{"update A"},
		},
		"a cycle loses no change": {
			[]diff.Change{at("A", "update", refersTo("B")), at("B", "update", refersTo("A"))},
			[]string{"update A", "  update B"},
		},
		"a new construct contains its new resources, but not an import": {
			[]diff.Change{at("A", "create"), at("A/B/C", "create"), at("AB", "create"), with(at("A/D", "create"), func(c *diff.Change) { c.Imported = "d" })},
			[]string{"create A", "  create A/B/C", "create A/D", "create AB"},
		},
		"many new resources are counted": {
			append(many("Vpc/Subnet%d", "create"), at("Vpc", "create")),
			[]string{"create Vpc", "  create 6 more: 6 SNS::Topic"},
		},
		"many updates are counted, but not one that is destructive or grants access": {
			append(many("R%d", "update", refersTo("A")), at("A", "replace", edited), at("Policy", "update", refersTo("A")),
				with(at("Custom", "update", refersTo("A")), func(c *diff.Change) { c.MayReplace = true })),
			[]string{"replace A", "  update Custom", "  update Policy", "  update 6 more: 6 SNS::Topic"},
		},
		"the previous version and the alias follow a new version": {
			[]diff.Change{
				with(at("Version", "create"), func(c *diff.Change) { c.Type = "AWS::Lambda::Version" }),
				with(at("Version", "delete"), func(c *diff.Change) { c.Type, c.LogicalID = "AWS::Lambda::Version", "Old" }),
				at("Alias", "update", diff.PropertyChange{Path: "FunctionVersion", Old: "1", Unknown: true, NewRefs: []string{idOf("Version") + ".Version"}}),
			},
			[]string{"create Version", "  delete Version", "  update Alias"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := plan.StackView{Changes: c.changes, Broadened: []diff.Broadening{{LogicalID: idOf("Policy"), Allows: "s3:*"}}}
			if d := cmp.Diff(c.want, outline(viewOf(v, Options{}))); d != "" {
				t.Errorf("the view (-want +got):\n%s", d)
			}
			if got := outline(viewOf(v, Options{Unfolded: true})); len(got) != len(c.changes) || strings.Contains(strings.Join(got, ""), "  ") {
				t.Errorf("the unfolded view is %q", got)
			}
		})
	}
}

func TestAStackWithDataAtRiskComesFirst(t *testing.T) {
	views := Of([]plan.StackView{
		{Stack: "Web", Changes: []diff.Change{at("Topic", "delete")}},
		{Stack: "Data", Changes: []diff.Change{with(at("Orders", "replace", edited), func(c *diff.Change) { asTable(c); c.Retain = true })}},
	}, Options{})
	if risk := views[0].Destructive[0].Risk; views[0].Plan.Stack != "Data" || !strings.Contains(risk, "moves to a new, empty resource") {
		t.Errorf("the first stack is %s, with the risk %q", views[0].Plan.Stack, risk)
	}
}

func TestNoValuesQuotesNothingInNotesRisksAndPaths(t *testing.T) {
	v := plan.StackView{Changes: []diff.Change{
		with(at("A", "create"), func(c *diff.Change) { c.Imported = "private" }),
		with(at("B", "delete"), func(c *diff.Change) { c.Leftover = "private" }),
		with(at("C", "delete"), func(c *diff.Change) { c.RetainedID = "private" }),
		with(at("D", "update"), func(c *diff.Change) { c.RebuiltIndexes = []string{"private"} }),
		at("E", "update", diff.PropertyChange{Path: "Document", Old: `{"private": 1}`, New: `{"private": 2}`}),
		with(at("F", "replace", diff.PropertyChange{Path: "SnapshotIdentifier", New: "private"}), func(c *diff.Change) { c.Type = "AWS::RDS::DBCluster" }),
	}}
	for _, hidden := range []bool{false, true} {
		s := viewOf(v, Options{NoValues: hidden})
		for _, r := range append(s.Destructive, s.Others...) {
			text := fmt.Sprint(r.Notes, r.Risk)
			for _, p := range r.Properties {
				text += p.Title()
			}
			if strings.Contains(text, "private") == hidden {
				t.Errorf("with NoValues %v, %s has %s", hidden, r.Name, text)
			}
		}
	}
}

func TestAMovedConstructHasOneRow(t *testing.T) {
	moved := func(path string, action diff.Action, changes ...diff.PropertyChange) diff.Change {
		return with(at("New/"+path, action, changes...), func(c *diff.Change) {
			c.MovedFrom = "Shop." + idOf(path)
			c.MovedPath = "Shop/Old/" + path
			c.MovedWith = &diff.MovedConstruct{From: "Shop/Old", To: "Shop/New"}
		})
	}
	v := plan.StackView{Stack: "Shop", Changes: []diff.Change{moved("A", diff.ActionNone), moved("B", diff.ActionNone), moved("C", diff.ActionUpdate, resized)}}
	var got []string
	for _, r := range viewOf(v, Options{}).Others {
		got = append(got, fmt.Sprint(r.Action, " ", r.Name, " ", r.Type, " ", r.Notes))
	}
	want := []string{"update New/C AWS::SNS::Topic [moved from Shop/Old/C]", "move New 3 resources [moved from Shop/Old]"}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if rows := viewOf(v, Options{Unfolded: true}).Others; len(rows) != 3 {
		t.Errorf("got %v, want a row for each resource", rows)
	}
}

func TestTheWaitForAnUnfinishedResourceHasNoRowsOfEqualValues(t *testing.T) {
	c := at("Web", diff.ActionUpdate, diff.PropertyChange{Path: "Image", Old: "v2", New: "v2"})
	c.Unfinished = true

	r := Of([]plan.StackView{{Stack: "Shop", Changes: []diff.Change{c}}}, Options{})[0].Others[0]

	if len(r.Properties) > 0 {
		t.Errorf("got the rows %+v, want none", r.Properties)
	}
	if want := "unfinished: the deploy takes over its wait"; !slices.Contains(r.Notes, want) {
		t.Errorf("got the notes %q, want %q", r.Notes, want)
	}
}

func TestOnlyADestroyFoldsTheDeletesThatHaveNoRisk(t *testing.T) {
	v := plan.StackView{Stack: "Shop", Changes: []diff.Change{at("Api", diff.ActionDelete), with(at("Api/Cache", diff.ActionDelete), asTable)}}
	for i := range namedFollowers + 1 {
		v.Changes = append(v.Changes, at(fmt.Sprint("Api/Route", i), diff.ActionDelete))
	}

	v.Command = "deploy"
	if lines := outline(viewOf(v, Options{})); len(lines) != len(v.Changes) {
		t.Errorf("a deploy has folded its deletes: %q", lines)
	}

	v.Command = "destroy"
	want := []string{"delete Api/Cache", "delete Api", "  delete 6 more: 6 SNS::Topic"}
	if got := outline(viewOf(v, Options{})); !slices.Equal(got, want) {
		t.Errorf("a destroy shows %q, want %q", got, want)
	}
}

// viewOf returns the view of one stack.
func viewOf(v plan.StackView, o Options) Stack { return Of([]plan.StackView{v}, o)[0] }
