package views

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestThePromptCountsTheStatefulResourcesThatAreDeleted(t *testing.T) {
	s, _, errs := buffers()
	s.In = strings.NewReader("n\n")
	plans := []plan.StackView{{Stack: "App", Changes: []diff.Change{
		{LogicalID: "Deleted", Action: diff.ActionDelete, Stateful: true},
		{LogicalID: "Replaced", Action: diff.ActionReplace, Stateful: true},
		{LogicalID: "Retained", Action: diff.ActionDelete, Stateful: true, Retain: true},
		{LogicalID: "Stateless", Action: diff.ActionDelete},
	}}}
	if yes, err := s.Approve(t.Context(), "Deploy?", plans); yes || err != nil || !strings.HasPrefix(errs.String(), "2 stateful resources will be deleted. Deploy? [y/N]") {
		t.Errorf("got approval %t and error %v, want no approval and a prompt that counts 2 stateful resources: %s", yes, err, errs)
	}
}

func TestAChangeKnownOnlyAtDeployTimeIsARisk(t *testing.T) {
	update := func(r schema.Replacement, mayReplace bool) []plan.StackView {
		changes := []diff.PropertyChange{{Replacement: r}}
		return []plan.StackView{{Changes: []diff.Change{{Action: diff.ActionUpdate, Speculative: true, MayReplace: mayReplace, Changes: changes}}}}
	}
	for _, c := range []struct {
		name               string
		plans              []plan.StackView
		broadens, destroys bool
	}{
		{"an update in place", update(schema.ReplaceNever, false), false, false},
		{"an update that may replace", update(schema.ReplaceMaybe, true), false, true},
		{"an update that fails if it needs a replacement", update(schema.ReplaceMaybe, false), false, false},
		{"an update of a custom resource", []plan.StackView{{Changes: []diff.Change{{Action: diff.ActionUpdate, MayReplace: true}}}}, false, true},
		{"a speculative deletion", []plan.StackView{{Changes: []diff.Change{{Action: diff.ActionDelete, Speculative: true}}}}, false, true},
		{"a stack that waits for another", []plan.StackView{{Undecided: "why"}}, true, true},
		{"a nested stack whose parent is in another account", []plan.StackView{
			{Stack: "A", Account: "1"}, {Stack: "A~N", Account: "2", Nested: &plan.NestedView{Parent: "A", LogicalID: "N", Undecided: "why"}},
		}, true, true},
	} {
		if r := RisksOf(c.plans); r.MayBroaden() != c.broadens || r.MayDestroy() != c.destroys {
			t.Errorf("%s: got %+v, want MayBroaden = %t and MayDestroy = %t", c.name, r, c.broadens, c.destroys)
		}
	}
}

func TestARemovedDenyIsCountedAsARestriction(t *testing.T) {
	var out strings.Builder
	s := &Streams{Out: Stream{Writer: &out}}
	lifted := diff.AccessChange{Gains: true, Who: []string{"AWS: *"}, Actions: []string{"s3:*"}, On: []string{"${Files}"}, Note: "a Deny is removed"}

	s.Plan(s.Out, []plan.StackView{{Stack: "App", Access: []diff.AccessChange{lifted}}}, Detail)

	want := "  ! IAM and security group changes: 1 restriction removed\n    +  AWS: * is no longer denied s3:* on Files\n"
	if !strings.Contains(out.String(), want) {
		t.Errorf("the plan lacks %q:\n%s", want, &out)
	}
}

func TestAListBreaksWithinBracesOnlyIfTheyAreTooLong(t *testing.T) {
	const text = "a, s3:{Get, Put, List} on ${X}, b"
	for width, want := range map[int][]string{
		20: {"a, ", "s3:{Get, Put, List} on ${X}, ", "b"},
		10: {"a, ", "s3:{Get, ", "Put, ", "List} on ${X}, ", "b"},
	} {
		if got := listItems(text, width); !slices.Equal(got, want) {
			t.Errorf("at a width of %d, the items are %q, want %q", width, got, want)
		}
	}
}

func TestAStopRepeatsTheAccessOnlyIfThePlanWentElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		out, errs string
		planOnErr bool
	}{
		"one log":            {out: "log", errs: "log"},
		"two files":          {out: "plan", errs: "log"},
		"the plan on stderr": {out: "json", errs: "log", planOnErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			open := func(name string) *os.File {
				f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { f.Close() })
				return f
			}
			s := NewStreams(open("input"), open(c.out), open(c.errs), func(string) string { return "" })
			to := s.Out
			if c.planOnErr {
				to = s.Err
			}

			s.Plan(to, everydayPlan(), Summary)
			s.Broadening(everydayPlan(), c.planOnErr)

			log, err := os.ReadFile(filepath.Join(dir, c.errs))
			if err != nil {
				t.Fatal(err)
			}
			if n := strings.Count(string(log), "gains sqs:DeleteMessage"); n != 1 {
				t.Errorf("the log has the gain %d times, want once:\n%s", n, log)
			}
			if !strings.HasSuffix(string(log), "\n1 new permission, 1 removed.\n") {
				t.Errorf("the log does not end with the counts:\n%s", log)
			}
		})
	}
}
